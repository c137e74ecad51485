nodes: [a, b]
cases:
  - {page: "cluster/{node}/drain", at: cluster/b/drain, via: [{do: confirm}], do: confirm}
  - {page: "cluster/{node}", at: cluster/b, do: keep}
  - {page: "cluster/{node}/remove", at: cluster/b/remove, do: confirm, unshown: The node is running., status: 409}
  - {page: "cluster/{node}/stop", at: cluster/b/stop, do: confirm}
