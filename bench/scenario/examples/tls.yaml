name: Idle and stalled TLS connections
description: >
  Measures the memory of idle TLS connections. Further devices then stop reading while the node has
  data for them, and the Updates of devices on UDP must remain fast.
  Needs --spawn "dormouse --max-tcp-connections 20000".

groups:
  - {name: idle, devices: 15_000, transport: tcp, security: x509}
  - {name: stalled, devices: 6.667%, transport: tcp, security: x509}
  - {name: udp, devices: 1_000, security: dtls-cid}

phases:
  - name: join
    load:
      - {group: udp, do: register}

  - name: warm-up
    duration: 5s
    load: &updates
      - {group: udp, do: update, rate: 1000/s}

  - name: usual
    duration: 15s
    load: *updates

  - name: connect
    timeout: 1h
    load:
      - {group: idle, do: register, in-flight: 64}
      - {group: stalled, do: register, in-flight: 16}
    expect:
      - failed = 0

  # The node unloads the devices from memory, and keeps only their connections.
  - name: idle
    duration: 30s
    expect:
      - connections = 1x connect.ok
      - server.memory-per-connection <= 40kB

  # The size is enough to fill the socket buffers.
  - name: stall
    load:
      - {group: stalled, do: stall, size: 40KiB, within: 1s}
      - {group: udp, do: update, rate: 1000/s}
    expect:
      - failed = 0

  # The node answers at most 100,000 Pings per second, so it needs about half of this phase to fill the buffers.
  # The phase ends before the node closes the stalled connections, which it does 30 seconds later.
  - name: beside
    duration: 45s
    load: *updates
    expect:
      - udp.update.p99 <= 2x usual
      - failed = 0
      - disconnects = 0
      - dormouse_tcp_connections = 1x connect.ok

  # Only the idle connections remain, which shows that the others were really stalled.
  - name: closed
    duration: 30s
    expect:
      - dormouse_tcp_connections = 1x connect.idle.register.ok
