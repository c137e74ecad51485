cases:
  - {page: out/_new, at: &new "out/_new?type=webhook", also: ["out/{name}/edit"], do: try, fields: &plant {name: plant, kinds: alarms, url: "{receiver}"}}
  - {page: out/_new, at: *new, do: save, fields: *plant}
  - {page: "out/{name}/edit", at: out/plant/edit, do: save, fields: {rateLimit: "5"}, rival: {rateLimit: "6"}}
  - {page: "out/{name}", at: out/plant, do: test}
  - {page: "out/{name}", at: out/plant, do: pause}
  - {page: "out/{name}", at: out/plant, do: resume}
  - {page: "out/{name}", at: out/plant, do: rewind, fields: {time: "2020-01-31T12:00"}}
  - {page: "out/{name}/dead/delete", at: out/plant/dead/delete, do: confirm}
  - {page: "out/{name}/delete", at: out/plant/delete, do: confirm}
