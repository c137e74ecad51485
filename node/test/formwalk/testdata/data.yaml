cases:
  - {page: "devices/{id}/measurements", do: record, fields: {object: "3303"}}
