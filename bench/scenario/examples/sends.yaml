name: A million sleepers send
description: >
  One node stores 10 000 temperatures a second from 1 000 000 sleeping DTLS devices, for 30 minutes.
  A node packs a device's values when they fill a chunk of 1024, and no sleeper sends that many.
  So 200 busy devices add 1000 values a second, which the node packs all the time. Needs --spawn.

map-temperature: true

groups:
  - {name: sleepers, devices: 1_000_000, security: dtls-cid, awake: 5s}
  - {name: busy, devices: 200, security: dtls-cid}

phases:
  - name: join
    timeout: 1h
    load:
      - {group: sleepers, do: register, in-flight: 200}
      - {group: busy, do: register, in-flight: 10}
    expect:
      - failed = 0

  # A device's first value also makes its series, and costs more than later ones.
  - name: first
    timeout: 1h
    load:
      - {group: sleepers, do: send, once: true, in-flight: 200}
    expect:
      - failed = 0

  - name: asleep
    duration: 30s

  - name: ramp
    duration: 30s
    load:
      - {group: sleepers, do: send, rate: 200/s, ramp-to: 10_000/s}
    expect:
      - failed = 0

  - name: early
    duration: 10m
    load: &steady
      - {group: sleepers, do: send, rate: 10_000/s}
      - {group: busy, do: send, rate: 1000/s}
    expect:
      - sleepers.send.p99 < 50ms
      - failed = 0
      - handshakes = 0
      - server.memory-peak <= 1GiB

  - name: late
    duration: 20m
    load: *steady
    expect:
      - sleepers.send.p99 < 50ms
      - failed = 0
      - handshakes = 0
      - server.memory-peak <= 1GiB
      - server.memory-peak <= 1.1x early
