name: Meters at midnight
description: >
  100 000 water meters wake, and each uploads the 48 readings of a day, as fast as the server
  acknowledges. The upload lasts until all readings are stored. Needs --spawn.

groups:
  - {name: meters, devices: 100_000, meter: true, version: "1.0", security: dtls-cid, awake: 5s}

phases:
  - name: join
    timeout: 1h
    load:
      - {group: meters, do: register, in-flight: 200}
    expect:
      - failed = 0

  # Updates wake the meters that fell asleep before the server observed them.
  - name: observe
    load:
      - {group: meters, do: observe}
      - {group: meters, do: update, every: 1m}
    expect:
      - failed = 0

  - {name: asleep, duration: 15s}

  - name: upload
    timeout: 30m
    load:
      - {group: meters, do: notify, once: true, in-flight: 512}
    expect:
      - failed = 0
      - duration <= 5m
