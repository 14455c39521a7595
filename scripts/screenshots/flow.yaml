name: sales-report
jobs:
  extract: {run: sleep 11}
  merge: {run: sleep 600, after: extract}
  publish: {run: sleep 1, after: merge}
