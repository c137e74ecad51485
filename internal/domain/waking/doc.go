// Package waking has the rules for waking a sleeping device through a tenant's webhook, which typically sends an SMS.
//
// An operation that asks for it gets a [Request] in the batch that creates the operation. [Decide] says whether a
// request leads to a call, and a [Template] produces the HTTP request of that call. [Objection] reads the provider's
// response. Package node/service/wakeup makes the calls, and docs/formats/waking.md describes the records. A device's
// endpoint knows nothing of all this.
package waking
