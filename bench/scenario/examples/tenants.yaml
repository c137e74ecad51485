name: A loud tenant
description: >
  One tenant sends more than twice the Updates that a node with two cores can take.
  The devices of another tenant go on as usual, plain and over DTLS.

groups:
  - {name: loud, tenant: loud, devices: 200_000, security: dtls-cid}
  - {name: quiet, tenant: quiet, devices: 2_000, security: dtls-cid}
  - {name: plain, tenant: quiet, devices: 2_000}

phases:
  - name: join
    load:
      - {group: loud, do: register, in-flight: 128}
      - {group: quiet, do: register, in-flight: 16}
      - {group: plain, do: register, in-flight: 16}

  - name: overload
    duration: 20s
    load:
      - {group: loud, do: update, rate: 60_000/s}
      - {group: quiet, do: update, rate: 250/s, arrivals: random}
      - {group: plain, do: update, rate: 250/s, arrivals: random}
    expect:
      # If the node takes more than half, it is not overloaded enough: raise the rate.
      - loud.update.rate <= 30_000/s
      - loud.update.busy = 0
      # 1 % of 5000 Updates each
      - quiet.update.retransmitted <= 50
      - plain.update.retransmitted <= 50
      - quiet.update.failed = 0
      - plain.update.failed = 0
