name: Sleepers that resume
description: >
  Sleeping devices without a Connection ID wake up behind a NAT that has forgotten them. Each resumes
  its DTLS session from a new address and sends a value. None may fail or register again.
  Needs --spawn "dormouse --dtls-resume always".

map-temperature: true

groups:
  - {name: sleepers, devices: 100_000, security: dtls, resume: true, awake: 5s, nat-timeout: 10s}

phases:
  - name: join
    timeout: 1h
    load:
      - {group: sleepers, do: register, in-flight: 200}
    expect:
      - failed = 0

  # The node unloads the devices from memory, and their NAT mappings expire.
  - {name: asleep, duration: 20s}

  - name: wake
    timeout: 1h
    load:
      - {group: sleepers, do: send, once: true, in-flight: 200}
    expect:
      - failed = 0
      - reregistrations = 0
      - handshakes-full = 0
      - rebinds = 1x join.sleepers.register.ok
      - handshakes-resumed = 1x join.sleepers.register.ok
