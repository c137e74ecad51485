objectId: 33000
version: 1.0
definition: valve.xml
mappings:
  1:
    customActions:
      - decoder: valve
        filter: group:/North/Docks
