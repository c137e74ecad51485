name: A million sleepers
description: >
  One node holds 1 000 000 sleeping DTLS devices, is killed, and then
  serves 12 000 Updates a second for 30 minutes. Needs --spawn.

groups:
  - name: sleepers
    devices: 1_000_000
    security: dtls-cid
    awake: 10s

phases:
  - name: join
    timeout: 1h
    load:
      - {group: sleepers, do: register, in-flight: 200}
    expect:
      - failed = 0

  - name: asleep
    duration: 30s
    expect:
      - server.memory <= 1GiB
      - server.disk-per-device <= 900B

  - name: crash
    kill-server: true
    duration: 20s
    load:
      - {group: sleepers, do: update, rate: 200/s}
    expect:
      - sleepers.update.first-answer <= 2s
      - handshakes = 0
      - failed = 0

  - name: ramp
    duration: 30s
    load:
      - {group: sleepers, do: update, rate: 200/s, ramp-to: 12_000/s}

  - name: early
    duration: 10m
    load: &steady
      - {group: sleepers, do: update, rate: 12_000/s}
    expect:
      - sleepers.update.p99 < 50ms
      - failed = 0

  - name: late
    duration: 20m
    load: *steady
    expect:
      - sleepers.update.p99 < 50ms
      - failed = 0
      - server.memory <= 1.1x early
      - server.disk <= 1.25x early
