# Every step of a history. It logs listings on standard error, and fills $NL_OUTPUTS by chance.
list() { echo "== $1"; (cd "$2" && find . -type f -exec md5sum {} + -o -print); } >&2

list start "$NL_OUTPUTS"
for step in $AFTER; do
  if test -d "$NL_INPUTS/$step"; then list "input $step" "$NL_INPUTS/$step"; fi
done

own="$NL_JOB_ID $NL_ATTEMPT"
hash=$(echo "$own" | md5sum)
dice=$((0x${hash%"${hash#???????}"}))
# Only a wrong node would pass this file on.
test -z "$HERE" || echo "$own" >stray.csv
test $((dice % 12)) != 0 || { rm -r "$NL_OUTPUTS"; mkdir "$NL_OUTPUTS"; }
out=$NL_OUTPUTS
case $((dice / 12 % 10)) in
  0) ;;
  1) : >"$out/empty" ;;
  2) mkdir -p "$out/a b/.c" "$out/void"; echo "$own" >"$out/a b/.c/[é]*" ;;
  3) echo "$own" >"$out/old"; touch -t 200001010000 "$out/old" ;;
  4) echo "$own" >"$out/one"; ln "$out/one" "$out/two"; ln -s one "$out/link" ;;
  5) mkdir "$out/new"; for n in 1 2 3 4 5; do echo "$own $n" >"$out/new/$n"; done; mv "$out/new" "$out/moved" ;;
  6) mkdir "$out/closed"; echo "$own" >"$out/closed/file"; chmod 500 "$out/closed" "$out/closed/file" ;;
  7) echo "$own" >"$out/.nl-outputs"; echo "$own" >"$out/stdout.csv" ;;
  *) echo "$own" >"$out/rows.csv" ;;
esac

value=1
case $ROLE in
  extract)
    read -r value <source
    if test "$value" -gt "${NL_PREVIOUS_RESULT:-0}"; then echo "$value"; else echo -; fi >"$out/version" ;;
  pass) cp "$NL_INPUTS/a/version" "$out" ;;
  load)
    read -r version <"$NL_INPUTS/b/${ELEMENT}version"
    echo "$version" >"$out/version"
    test "$version" = - || echo "$version" >"$NL_PARAM_target" ;;
esac
case $RESULT in
  file) echo "$value" >"$out/result.json" ;;
  stdout) echo "$value" ;;
esac

list end "$NL_OUTPUTS"
code=$((dice / 120 % 100 < FAILURE_PERCENT))
echo "== exit $code" >&2
exit "$code"
