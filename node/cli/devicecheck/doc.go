// Package devicecheck runs test cases of the OMA Enabler Test Specification (ETS) against one
// registered device. For each case, it reports the expected behaviour, the actual behaviour and the
// messages that were exchanged.
//
// The package sends raw CoAP requests as operations, so that the server's fallbacks cannot hide a fault
// of the device. Messages that the device sends on its own initiative are read from the server's
// message log. Each case undoes its changes, even if the case fails or the run is interrupted. Only a
// firmware installation and a bootstrap are permanent.
//
// # Differences from the ETS
//
// The ETS prescribes a device configuration for each case. The cases here use the resources that the device already
// has, shorter time periods, and only steps that are safe for a device in service:
//
//   - Cases 0, 1 and 4 evaluate the server's normal bootstrap sequence. The device keeps its own account for the
//     bootstrap server.
//   - Case 102 increases the lifetime, and does not wait for the registration to expire.
//   - Cases 108 and 109 do not enable queue mode or change the lifetime. Case 108 checks that /1/x/7 does not contain Q.
//   - Cases 215, 220 and 651 do not replace a whole object instance, and do not set the device's clock.
//   - Case 221 only reads /0/0/0, so that no key is requested or overwritten.
//   - Cases 226, 227, 230, 233 and 234 write other resources of the Server object instead of the lifetime.
//   - Case 256 writes the value that the resource already has.
//   - Cases 260, 261, 264 and 266 use only the attributes pmin, pmax and dim. Cases 264 and 266 check only the depth of
//     the result.
//   - Case 311 compares constant values in a Send, such as /3/0/0, with the result of a Read.
//   - Case 778 writes the URI coap://, and accepts the response 4.00 if the Update Result is 7.
//   - Case 1635 deletes only an object instance that it has created itself.
//
// The firmware error cases that need a faulty package, cases with two servers, and cases that change the cellular
// connection are not run.
package devicecheck
