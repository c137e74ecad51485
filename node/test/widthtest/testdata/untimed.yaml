# The routes, commands and pages that have no job, under the reason why. The names are separated by commas.

It handles many items, but the fleet of the benchmark lacks what it needs, such as a decoder, a mail server or devices that fail: >-
  DELETE /tenant/tenants/{id}, POST /tenant/tenants/{owner}/trusted-certificates/bulk, PUT /tenant/trusted-certificates/settings/crl,
  GET /ui/devices/import/{operation}, GET /ui/firmware/packages/{package}, GET /ui/firmware/packages/{package}/delete, GET /ui/out/{name}/dead,
  GET /ui/out/{name}/dead/delete, GET /ui/reports/_download, GET /ui/software/packages/{package}, GET /ui/software/packages/{package}/delete,
  POST /~/campaigns/{campaign}/next, POST /~/campaigns/{campaign}/retry, GET /~/decoders/{decoder}/dead, POST /~/decoders/{decoder}/dead,
  POST /~/decoders/{decoder}/redecode, GET /~/deviceRegistration/bulk/{operation}/results, POST /~/reports/{report}/send,
  DELETE /~/subscriptions/{subscription}/deadLetters, GET /~/subscriptions/{subscription}/deadLetters, GET /~/subscriptions/{subscription}/messages,
  POST /~/subscriptions/{subscription}/rewind, dormouse bulk firmware, dormouse campaigns next, dormouse campaigns retry,
  dormouse certificates revoke, dormouse certificates revoked, dormouse decoders dead, dormouse decoders redecode, dormouse decoders retry,
  dormouse reports send, dormouse subscriptions dead-letters, dormouse subscriptions rewind, dormouse tenants remove,
  POST /~/deviceChanges/keep, POST /~/deviceChanges/stop-keeping, POST /~/deviceChanges/move, dormouse devices keep,
  dormouse devices stop-keeping

It needs a confirmation header, which a job cannot send, and the job of its command times it: >-
  POST /~/deviceChanges/erase, POST /~/deviceChanges/remove

It lasts as long as the caller wants, or belongs to a stream that does: >-
  POST /cep/realtime, GET /cep/realtime, POST /cep/realtime/{messageType}, GET /debug/pprof/profile, GET /debug/pprof/trace,
  POST /notification/operations, GET /notification/operations, POST /notification/operations/{messageType}, POST /notification/realtime,
  GET /notification/realtime, POST /notification/realtime/{messageType}, GET /notification2/consumer, GET /notification2/consumer/{empty},
  GET /~/stream, dormouse tail

It manages the cluster or its files, and the long ones have benchmarks of their own: >-
  GET /cluster/archive, POST /cluster/archive/runs, GET /cluster/archive/retractions, GET /cluster/archive/periods,
  GET /cluster/archive/days, GET /cluster/archive/readings,
  POST /recovery/devices, POST /recovery/history, dormouse devices recover,
  GET /cluster/backup/destinations/{name}, POST /cluster/backup/destinations/{name}, POST /cluster/backup/saved, POST /cluster/clock/confirm,
  GET /cluster/erasures, POST /cluster/erasures, dormouse erasures list, dormouse erasures repeat,
  POST /cluster/format/finalize, POST /cluster/keys, DELETE /cluster/nodes/{name}/drain, POST /cluster/nodes/{name}/drain,
  POST /cluster/nodes/{name}/remove, POST /cluster/nodes/{name}/stop, POST /cluster/scrub, POST /cluster/shards/{id}/replicas/{name}/discard,
  POST /cluster/shards/{id}/unsafe-recover, dormouse certs init, dormouse certs issue, dormouse clock confirm, dormouse clock show,
  dormouse discard-replica, dormouse doctor, dormouse drain, dormouse members drain, dormouse members finalize, dormouse members keep,
  dormouse members remove, dormouse members stop, dormouse reload, dormouse restore, dormouse roll, dormouse salvage, dormouse scrub,
  dormouse unsafe-recover

It concerns users, tenants or their logins, whose number does not depend on the fleet: >-
  GET /application/applicationsByUser/{user}, GET /application/currentApplication, POST /tenant/oauth, POST /tenant/tenants, PUT /tenant/tenants/{id},
  GET /ui/people/users/{user}, GET /ui/tenants/{tenant}/users/{user}, PUT /user/currentUser, PUT /user/currentUser/password,
  POST /user/currentUser/secondFactor, POST /user/currentUser/secondFactor/confirm, POST /user/currentUser/secondFactor/remove, POST /user/logout,
  POST /user/{tenant}/groups/{group}/users, DELETE /user/{tenant}/groups/{group}/users/{id}, PUT /user/{tenant}/loginPolicy,
  GET /user/{tenant}/userByName/{id}, POST /user/{tenant}/users, DELETE /user/{tenant}/users/{id}, GET /user/{tenant}/users/{id},
  PUT /user/{tenant}/users/{id}, DELETE /user/{tenant}/users/{id}/lock, PUT /user/{tenant}/users/{id}/password,
  DELETE /user/{tenant}/users/{id}/secondFactor, GET /user/{tenant}/users/{id}/secondFactor,
  GET /user/{tenant}/signIns, PUT /~/preferences, POST /~/preferences/views,
  DELETE /~/preferences/views/{view}, PUT /~/preferences/views/{view}, POST /~/tokens, DELETE /~/tokens/{id}, dormouse login-policy set,
  dormouse login-policy show, dormouse second-factor confirm, dormouse second-factor enrol, dormouse second-factor list,
  dormouse second-factor remove, dormouse second-factor show, dormouse tenants add, dormouse tenants list, dormouse tenants quota,
  dormouse tenants resume, dormouse tenants suspend, dormouse tokens add, dormouse tokens list, dormouse tokens remove, dormouse users add,
  dormouse users disable, dormouse users enable, dormouse users list, dormouse users password, dormouse users remove, dormouse users reset-factor,
  dormouse users roles, dormouse users scope, dormouse users unlock

It handles one device, or one of its records: >-
  POST /alarm/alarms, GET /alarm/alarms/{id}, PUT /alarm/alarms/{id}, GET /audit/auditRecords/{id}, POST /devicecontrol/operations,
  DELETE /devicecontrol/operations/{id}, GET /devicecontrol/operations/{id}, PUT /devicecontrol/operations/{id}, POST /event/events,
  DELETE /event/events/{id}, GET /event/events/{id}, PUT /event/events/{id}, DELETE /event/events/{id}/binaries, GET /event/events/{id}/binaries,
  POST /event/events/{id}/binaries, PUT /event/events/{id}/binaries, DELETE /identity/externalIds/{type}/{externalId},
  GET /identity/externalIds/{type}/{externalId}, GET /identity/globalIds/{id}/externalIds, POST /identity/globalIds/{id}/externalIds,
  POST /inventory/binaries, DELETE /inventory/binaries/{id}, GET /inventory/binaries/{id}, PUT /inventory/binaries/{id},
  POST /inventory/managedObjects, PUT /inventory/managedObjects/{id}, DELETE /inventory/managedObjects/{id}/childAdditions/{child},
  DELETE /inventory/managedObjects/{id}/childAssets/{child}, DELETE /inventory/managedObjects/{id}/childDevices/{child},
  DELETE /measurement/measurements/{id}, GET /measurement/measurements/{id}, GET /ui/operations/{operation}, POST /~/credentials,
  DELETE /~/credentials/{endpointId}, GET /~/credentials/{endpointId}, PUT /~/credentials/{endpointId}, POST /~/deviceRegistration,
  DELETE /~/deviceRegistration/{id}, GET /~/deviceRegistration/{id}, PUT /~/deviceRegistration/{id}, POST /~/devices/{id}/bootstrap,
  GET /~/devices/{id}/compare, DELETE /~/devices/{id}/desired, PUT /~/devices/{id}/desired, GET /~/devices/{id}/desired,
  POST /~/devices/{id}/invalidate, PUT /~/devices/{id}/messages, GET /~/devices/{id}/messages.pcapng, POST /~/devices/{id}/move,
  GET /~/devices/{id}/erasure, POST /~/devices/{id}/erasure, GET /ui/devices/{id}/erase,
  POST /~/devices/{id}/release, DELETE /~/devices/{id}/replacement, PUT /~/devices/{id}/replacement, PUT /~/devices/{id}/suspension,
  POST /~/devices/{id}/update, PUT /~/shell/{tenant}/{id}/cancelFirmwareUpdate, dormouse compare, dormouse credentials add,
  dormouse credentials remove, dormouse devices add, dormouse devices desired,
  dormouse devices change, dormouse devices replace, dormouse devices show,
  dormouse devices undo-replace, dormouse firmware cancel, dormouse firmware history, dormouse firmware status, dormouse firmware update,
  dormouse operations cancel, dormouse operations show, dormouse software cancel, dormouse software history, dormouse software show,
  dormouse software status, dormouse software uninstall, dormouse software update, dormouse test-device

It handles the configuration, whose size does not depend on the fleet, or no stored data at all: >-
  GET /ui/data/import,
  GET /~/schedules,
  GET /~/schedules/{schedule}/runs, GET /ui/schedules, GET /ui/schedules/_new, GET /ui/schedules/{schedule}, dormouse schedules add,
  dormouse schedules change, dormouse schedules list, dormouse schedules pause, dormouse schedules remove, dormouse schedules resume,
  dormouse schedules runs, dormouse schedules show,
  POST /certificate-authority, POST /certificate-authority/renew, PUT /devicecontrol/bulkoperations/{bulk}, DELETE /notification2/subscriptions,
  POST /notification2/subscriptions, DELETE /notification2/subscriptions/{notification}, GET /notification2/subscriptions/{notification},
  POST /notification2/token, POST /notification2/unsubscribe, POST /retention/retentions, DELETE /retention/retentions/{id},
  GET /retention/retentions/{id}, PUT /retention/retentions/{id}, POST /tenant/options, DELETE /tenant/options/{category}/{key},
  GET /tenant/options/{category}/{key}, PUT /tenant/options/{category}/{key}, GET /tenant/system/options/{category}/{key},
  POST /tenant/tenants/{owner}/trusted-certificates, POST /tenant/tenants/{owner}/trusted-certificates-pop/{fingerprint}/confirmed,
  POST /tenant/tenants/{owner}/trusted-certificates-pop/{fingerprint}/pop,
  POST /tenant/tenants/{owner}/trusted-certificates-pop/{fingerprint}/verification-code,
  DELETE /tenant/tenants/{owner}/trusted-certificates/{fingerprint}, GET /tenant/tenants/{owner}/trusted-certificates/{fingerprint},
  PUT /tenant/tenants/{owner}/trusted-certificates/{fingerprint}, GET /ui/certificates/servers/{name}/default,
  GET /ui/certificates/servers/{name}/remove, GET /ui/certificates/trusted/{fingerprint}, GET /ui/certificates/trusted/{fingerprint}/certificate.pem,
  GET /ui/certificates/trusted/{fingerprint}/remove, GET /ui/help/openapi/{tag}, GET /ui/help/{page...}, GET /ui/out/{name},
  GET /ui/out/{name}/delete, GET /ui/out/{name}/edit, GET /ui/reports/{report}, GET /ui/settings/defaults/{setting}, GET /ui/types/decoders/{name},
  GET /ui/types/decoders/{name}/remove, GET /ui/types/{object}/{version}/unmap,
  GET /ui/types/{object}/{version}, POST /~/alarmRules/{alarmRule}/shelve, POST /~/campaigns, PUT /~/campaigns/{campaign}, POST /~/commands,
  POST /~/configuration/check, POST /~/decoders, POST /~/decoders/try, DELETE /~/decoders/{decoder}, GET /~/decoders/{decoder},
  PUT /~/decoders/{decoder}, GET /~/decoders/{decoder}/calls, POST /~/decoders/{decoder}/try, PUT /~/deviceDefaults, POST /~/deviceProtocols,
  DELETE /~/deviceProtocols/{objectId}, POST /~/deviceProtocols/{objectId}/record, DELETE /~/deviceProtocols/{objectId}/resources/{resourceId},
  PUT /~/deviceProtocols/{objectId}/resources/{resourceId}, POST /~/deviceProtocols/{objectId}/resources/{resourceId}/trial,
  GET /~/deviceRegistration/template, GET /~/firmware/{id}, POST /~/groups, POST /~/mappings, PUT /~/operations/sweep, PUT /~/overview/aside,
  PUT /~/postOperations, POST /~/profiles, DELETE /~/profiles/{profile}, GET /~/profiles/{profile},
  POST /~/serverCertificates, DELETE /~/serverCertificates/{serverCertificate},
  GET /~/serverCertificates/{serverCertificate}, POST /~/serverCertificates/{serverCertificate}/default,
  GET /~/serverCertificates/{serverCertificate}/files/{certificateFile}, GET /~/software/{id}, POST /~/subscriptions,
  DELETE /~/subscriptions/{subscription}, GET /~/subscriptions/{subscription}, PUT /~/subscriptions/{subscription},
  POST /~/subscriptions/{subscription}/pause, POST /~/subscriptions/{subscription}/resume, POST /~/subscriptions/{subscription}/test,
  dormouse campaigns set, dormouse certificates add, dormouse certificates approve, dormouse certificates auto-register,
  dormouse certificates create-ca, dormouse certificates disable, dormouse certificates enable, dormouse certificates export-ca,
  dormouse certificates list, dormouse certificates prove, dormouse certificates remove, dormouse certificates renew-ca, dormouse certificates show,
  dormouse decoders add, dormouse decoders list, dormouse decoders remove, dormouse decoders script, dormouse decoders show, dormouse decoders try,
  dormouse firmware add, dormouse firmware list, dormouse firmware remove, dormouse groups add, dormouse help, dormouse post-operations clear,
  dormouse post-operations set, dormouse post-operations show, dormouse profiles list, dormouse profiles remove, dormouse profiles save,
  dormouse profiles show, dormouse reports add, dormouse reports change, dormouse reports list, dormouse reports pause, dormouse reports remove,
  dormouse reports resume, dormouse reports show, dormouse retention add, dormouse retention defaults, dormouse retention list,
  dormouse retention remove, dormouse rules shelve, dormouse server-certificates add, dormouse server-certificates default,
  dormouse server-certificates export, dormouse server-certificates list, dormouse server-certificates remove, dormouse server-certificates show,
  dormouse software add, dormouse software list, dormouse software remove, dormouse subscriptions add, dormouse subscriptions change,
  dormouse subscriptions list, dormouse subscriptions pause, dormouse subscriptions remove, dormouse subscriptions resume,
  dormouse subscriptions show, dormouse subscriptions test, dormouse types add, dormouse types list, dormouse types remove, dormouse types set,
  dormouse types show

It handles the tenant's one webhook for waking, or the number of one device: >-
  GET /ui/settings/waking, GET /~/waking, PUT /~/waking, DELETE /~/waking, POST /~/waking/test,
  dormouse waking number, dormouse waking pause,
  dormouse waking remove, dormouse waking resume, dormouse waking set, dormouse waking show

Its cost depends on the size of a file, and make bench-history measures it: >-
  POST /measurement/measurements/import, dormouse measurements import
