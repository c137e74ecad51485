cases:
  - {page: groups, do: add, fields: {path: North}}
  - page: groups/{group}
    before: ['group = POST {agent}/groups {"path":"Harbour"}']
    do: rename
    fields: {name: Old Harbour}
    rival: {name: New Harbour}
  - {page: "groups/{group}", do: add, fields: {name: Pier}}
  - {page: "groups/{group}", do: assign, fields: {devices: meter}}
  - {page: "groups/{group}", do: unassign, fields: {devices: meter}}
  - {page: "devices/{id}/groups", do: join, fields: {group: North}}
  - {page: "devices/{id}/groups", do: leave}
  - page: groups/{group}/move
    before: ['north = POST {agent}/groups {"path":"North"}', 'south = POST {agent}/groups {"path":"South"}']
    do: move
    fields: {parent: "{north}"}
    rival: {parent: "{south}"}
  - {page: "groups/{group}/remove", do: confirm}
