cases:
  - {page: schedules/_new, at: schedules/_new, do: preview}
  - {page: schedules/_new, at: schedules/_new, do: save, fields: {name: battery, filter: "type:none", period: "", cron: "30 2 1 1 *"}}
  - {page: "schedules/{schedule}", at: schedules/battery, do: preview}
  - {page: "schedules/{schedule}", at: schedules/battery, do: save, fields: {maxDelay: 4h}, rival: {maxDelay: 12h}}
  - {page: "schedules/{schedule}", at: schedules/battery, do: pause}
  - {page: "schedules/{schedule}", at: schedules/battery, do: resume}
  - {page: "schedules/{schedule}", at: schedules/battery, do: run}
  - {page: "schedules/{schedule}", at: schedules/battery, do: remove}
