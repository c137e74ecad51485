cases:
  - {page: "{$}", do: tomorrow, fields: &problem {id: "late cell:262-01-4711"}, unshown: &why All devices are on time.}
  - {page: "{$}", do: back, fields: *problem, unshown: *why}
  - {page: "{$}", do: forever, fields: *problem, unshown: *why}
