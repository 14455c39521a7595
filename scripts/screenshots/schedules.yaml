schedules:
  backup-db:
    cron: "15 2 * * *"
    run: sleep 8
