name: resize-images
run: sleep $((3 + NL_ARRAY_INDEX % 5))
array: {count: 200, max_parallel: 4}
