cases:
  - {page: devices/columns, do: find, fields: {find: battery}}
  - {page: devices/columns, do: save, fields: {column: [state, battery]}, rival: {column: [state]}}
  - {page: devices/columns, do: reset}
  - page: devices/{id}/attributes
    before: ['PUT /inventory/managedObjects/{id} {"dormouse_Attributes":{"address":"Road 1"}}']
    do: attributes
    fields: {attr-address: Road 2}
    rival: {attr-address: Road 3}
  - {page: "devices/{id}/attributes", do: position, fields: {latitude: "53.5", longitude: "9.9"}, rival: {latitude: "48.1", longitude: "11.5"}}
  - {page: "devices/{id}/messages", do: record, fields: {"on": "yes"}}
  - {page: "devices/{id}/erase", do: erase, fields: {until: "2020-01-01T00:00", confirmed-effect: erase-data}}
  - {page: "devices/{id}/replace", do: replace, fields: {device: spare}}
  - {page: "devices/{id}/replace", do: undo}
  - {page: "devices/{id}/delete", do: delete}
