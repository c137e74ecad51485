name: Certificate devices resume together
description: >
  Devices with certificates wake up within one second, each at a new address. The rate limit counts a
  resumption as one handshake, whereas a full handshake with a certificate counts as five.
  Needs --spawn "dormouse --dtls-resume always --handshake-rate 1000".

groups:
  - {name: meters, devices: 10_000, security: x509, resume: true, awake: 5s, nat-timeout: 10s}

phases:
  - name: join
    timeout: 1h
    load:
      - {group: meters, do: register, in-flight: 100}
    expect:
      - failed = 0

  - {name: asleep, duration: 15s}

  - name: wake
    load:
      - {group: meters, do: update, within: 1s}
    expect:
      - duration <= 15s
      - failed = 0
      - reregistrations = 0
      - handshakes-full = 0
      - handshakes-resumed = 1x join.meters.register.ok
