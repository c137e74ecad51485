name: water
type: consumption
query: q=group:North&series=W.use&unit=l&kind=total&by=group&parent=/North
to: [ops@example.com]
paused: true
