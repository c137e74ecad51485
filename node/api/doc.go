// Package api defines the types, interfaces and errors that a node's HTTP API shares with the services that carry out
// its requests. It has no state and does not implement the services itself.
//
//   - [Backend] and the other interfaces are what the API handlers call.
//   - [Page] and [List] describe paginated lists.
//   - An [IdempotencyKey] makes a request safe to repeat.
//   - [Refuse] and the Err values give errors their kinds, which determine the HTTP status codes.
//   - [ParseExpiry] reads and checks the time at which a user wants an operation to expire. The endpoint enforces it.
//
// # Plan, confirm, apply
//
// A harmful request computes all of its effects first, shows them together, and then does only that. Its route in package
// admin sets the field plans. The handler changes nothing, and returns a [Plan] with the function that applies it:
//
//	func (s *site) deleteThings(_ http.ResponseWriter, r *http.Request) (answer, error) {
//		things, plan, err := s.Things.PlanDeletion(r.Context(), r.URL.Query().Get("filter"))
//		if err != nil {
//			return answer{}, err
//		}
//		return planned(plan, func(api.Consent) (answer, error) {
//			return answer{}, s.Things.Delete(r.Context(), things) // does not evaluate the filter again
//		})
//	}
//
// The handler runs for every request, also for one that is already confirmed. It must read the whole body, check all
// permissions, and return a plan whenever it succeeds, even an empty one. The router then does one of three things:
//
//   - If the request has the header platform.PreviewHeader, it responds with the plan. A route without a plan rejects
//     that header before its handler runs.
//   - If an effect lacks consent, it responds with status 409, the whole plan and a token. The token is a digest of the
//     tenant, the request with its body or file, the targets, the versions, and the codes and devices of the effects.
//     It also covers the IDs of the devices of a [Selection], such as that of a bulk operation.
//     Nothing is stored. A request with an outdated token gets a new 409, even if its plan has no effects.
//   - Otherwise it calls the function, which must touch only the plan's targets. There is no transaction across shards,
//     so its steps must be safe to repeat.
//
// The header platform.ConfirmHeader carries either the token, which the pages and the terminal send, or bare codes, with
// which a script accepts effects in advance. A page that shows a plan by itself gets it from client.Client.Preview.
//
// A service that must decide something while it applies a change takes a [Consent] as an argument. A method that is mostly
// called without one takes its codes as variadic last arguments. A simple effect, which follows from the request alone and has
// no targets, needs no plan: the route passes consentOf(r) on, and the service calls [Consent.Require].
//
// # Checking a change of configuration
//
// The route [ConfigCheckPath] tells what a change of a tenant's configuration would do, without making the change. It
// covers only what a client cannot work out by itself, such as the node's settings, stored secrets and waiting data.
package api
