cases:
  - {page: reports/_new, at: "reports/_new?type=alarms", do: save, fields: {name: severe, to: ops@example.com}}
  - {page: "reports/{report}", at: reports/severe, do: save, fields: {to: night@example.com}, rival: {to: day@example.com}}
  - {page: "reports/{report}", at: reports/severe, do: pause}
  - {page: "reports/{report}", at: reports/severe, do: resume}
  - {page: "reports/{report}", at: reports/severe, do: send, fields: {period: "2999-01"}, status: 422}
  - {page: "reports/{report}", at: reports/severe, do: remove}
