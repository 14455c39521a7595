schedules:
  backup-db:
    cron: "15 2 * * *"
    driver: auto
    run: sleep 8
  sales:
    cron: "0 3 * * *"
    overlap: allow
    jobs:
      extract: {run: 'sleep 1.$(date -d $NL_SCHEDULED_DATE +%u)'}
      load:
        run: |
          echo "loading sales-$NL_ARRAY_ITEM-$NL_SCHEDULED_DATE.csv"
          sleep $((1 + NL_ARRAY_INDEX % 2))
          if [ "$(date -d $NL_SCHEDULED_DATE +%u)$NL_ARRAY_ITEM" = 3us ]; then
            echo 'error: line 5312: invalid amount "12,40"' >&2
            exit 1
          fi
        array: {items: [eu, us, asia]}
        after: extract
      report: {run: sleep 1, after: load}
