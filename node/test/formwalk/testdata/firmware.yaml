cases:
  - {page: firmware/new, fields: {name: meter, version: "2"}, files: {file: an image}}
  - {page: software/new, fields: {name: logger, version: "1"}, files: {file: a package}}
  - {page: "devices/{id}/firmware", do: start, fields: {version: "{last}"}}
  - page: devices/{id}/firmware
    before: ["update = GET /devicecontrol/operations?deviceId={id}&fragmentType=c8y_Firmware"]
    do: cancel
    fields: {operation: "{update}"}
  - {page: "devices/{id}/firmware", do: software, fields: {software: "{last}"}}
  - {page: "devices/{id}/firmware", do: uninstall, fields: {package: 1 logger}, unshown: No software is installed.}
  - page: firmware/packages/{package}
    before: ["package = GET {agent}/firmware"]
    do: change
    fields: {description: For meters}
    rival: {description: For valves}
  - {page: "firmware/packages/{package}/delete", do: delete}
  - page: software/packages/{package}
    before: ["package = GET {agent}/software"]
    do: change
    fields: {description: For meters}
    rival: {description: For valves}
  - {page: "software/packages/{package}/delete", do: delete}
