cases:
  - {page: schedules/_new, at: schedules/_new, do: save, fields: {name: battery, text: read /3/0/9, filter: "type:none", cron: "30 2 1 1 *"}}
  - {page: "schedules/{schedule}", at: schedules/battery, do: save, fields: {maxDelay: 2h}, rival: {maxDelay: 3h}}
  - {page: "schedules/{schedule}", at: schedules/battery, do: pause}
  - {page: "schedules/{schedule}", at: schedules/battery, do: resume}
  - {page: "schedules/{schedule}", at: schedules/battery, do: run}
  - {page: "schedules/{schedule}", at: schedules/battery, do: remove}
