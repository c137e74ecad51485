name: Cost of a resumed handshake
description: >
  Compares the node's CPU time for a resumed DTLS handshake with that for a full one, with pre-shared
  keys and with certificates. Each device is asleep, makes its handshake from a new address, and sends
  nothing else. The node must run with the default, --dtls-resume auto, so that the full handshakes
  do not include the cost of storing a session for resumption.

groups:
  - &sleepers {name: psk, devices: 10_000, security: dtls, awake: 5s, nat-timeout: 10s}
  - {<<: *sleepers, name: psk-resuming, devices: 100%, resume: true}
  - {<<: *sleepers, name: x509, devices: 50%, security: x509}
  - {<<: *sleepers, name: x509-resuming, devices: 50%, security: x509, resume: true}

phases:
  - name: join
    timeout: 1h
    load:
      - {group: psk, do: register, in-flight: 64}
      - {group: psk-resuming, do: register, in-flight: 64}
      - {group: x509, do: register, in-flight: 32}
      - {group: x509-resuming, do: register, in-flight: 32}
    expect:
      - failed = 0

  # The node stores a session only after the device has once tried to resume one. The other groups make
  # the same handshake, so that all devices have the same history and find the node's caches equally warm.
  - name: first-offer
    load:
      - {group: psk, do: connect, in-flight: 64}
      - {group: x509, do: connect, in-flight: 64}
      - {group: psk-resuming, do: connect, in-flight: 64}
      - {group: x509-resuming, do: connect, in-flight: 64}
    expect:
      - failed = 0

  - {name: asleep, duration: 15s}

  # A client ends a resumed handshake before the node has stored it. Each of the following phases
  # therefore lasts until the node has stored all sessions and has unloaded the devices from memory.
  - name: psk-full
    duration: 20s
    load:
      - {group: psk, do: connect, in-flight: 128}
    expect:
      - failed = 0

  - name: psk-resumed
    duration: 20s
    load:
      - {group: psk-resuming, do: connect, in-flight: 128}
    expect:
      - failed = 0
      - handshakes-full = 0
      - server.cpu <= 1x psk-full

  - name: x509-full
    duration: 20s
    load:
      - {group: x509, do: connect, in-flight: 128}
    expect:
      - failed = 0

  - name: x509-resumed
    duration: 20s
    load:
      - {group: x509-resuming, do: connect, in-flight: 128}
    expect:
      - failed = 0
      - handshakes-full = 0
      - server.cpu <= 0.5x x509-full
