nodes: [a, b]
cases:
  - {page: "cluster/{node}", at: cluster/b, do: keep, unshown: A drain may end before it can be cancelled.}
  - {page: "cluster/{node}/remove", at: cluster/c/remove, do: confirm, unshown: &why No node can be spared., status: 404}
  - {page: "cluster/{node}/stop", at: cluster/c/stop, do: confirm, unshown: *why, status: 404}
  - {page: "cluster/{node}/drain", at: cluster/b/drain, via: [{do: confirm}], do: confirm}
