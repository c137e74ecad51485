cases:
  - {page: "devices/{id}/measurements", do: record, fields: {object: "3303"}}
  - {page: data/import, files: {file: "source,time,fragment.series,value\n{id},2100-01-01T00:00:00Z,water.volume,1\n"}}
