# Needs Go (the version of go.mod), make and git. gcc is needed by the race
# tests alone; systemd-analyze and others are used where they are there.

GO      ?= go
ARGS    ?=
FUZZTIME ?= 10s
SOAK    ?= 30m
SIM     ?= 10m
SHOTS   ?= shots

# Everything but the race tests is built without cgo: the same binaries on a
# machine with a C compiler and on one without, and they run in an empty image.
export CGO_ENABLED ?= 0

# The same objects for programs, tests, and the programs that tests build.
export GOFLAGS := $(GOFLAGS) $(if $(findstring -trimpath,$(GOFLAGS)),,-trimpath)

# Many tests wait, for elections, lifetimes and processes: so many packages, and tests in
# each, run at a time, however few processors there are. Those that take longest come first.
PACKAGES ?= ./...
TOGETHER ?= -p 4 -parallel 8
LONGEST  ?= ./node/app ./bench/chaos ./node/conformance ./node/admin ./node/peers ./node/interop ./deploy ./bench/nodes ./cluster/members ./cluster/sim ./node/updates
TESTED    = $(if $(filter ./...,$(PACKAGES)),$(LONGEST) $$($(GO) list ./... | grep -v -e /node/browser -e /dataouttest),$(PACKAGES))

# Tests keep their files in memory where there is room. On a disk, the syncs of one test
# wait behind the linker of the next, and its cluster loses a leader.
GOTEST = TMPDIR="$$(.ci/tmpdir)" $(GO) test -vet=off

# Where goroutines meet. The four that are left out look at nodes from outside, or run them
# by a clock of their own: what they run is raced in node/app and cluster/shards. -short
# makes tests shorter that were run at length before.
RACE = $$($(GO) list ./actors/... ./node/... ./cluster/... | grep -v -e /node/conformance -e /node/interop -e /node/browser -e /cluster/sim -e /dataouttest)

.PHONY: run cluster build test vet race bench bulk chaos upgrade fuzz soak sim shots lint clean

## run: start a node that accepts unknown devices; more flags by ARGS="..."
run: build
	bin/dormouse --accept-unknown $(ARGS)

## cluster: start three nodes on loopback, in data/cluster; Ctrl-C ends them
cluster: bin/dormouse
	@deploy/local/three-nodes.sh $(ARGS)

## build: bin/dormouse, the server, bin/dormouse-bench, devices and load, and bin/THIRD-PARTY-LICENSES
build: bin/dormouse bin/dormouse-bench bin/THIRD-PARTY-LICENSES

# The commit for --version, also where the go tool does not look for it.
STAMP = -ldflags="$(STRIP_FLAGS) -X=dormouse/codec/release.commit=$(shell git rev-parse HEAD 2>/dev/null)"

# Go knows best what is up to date.
.PHONY: bin/dormouse bin/dormouse-bench
bin/dormouse:
	$(GO) build -trimpath $(STAMP) -o $@ ./node/cmd/dormouse
bin/dormouse-bench:
	$(GO) build -trimpath $(STAMP) -o $@ ./bench/cmd/dormouse-bench

# This fails if a program links a module whose license is unknown.
.PHONY: bin/THIRD-PARTY-LICENSES
bin/THIRD-PARTY-LICENSES:
	@mkdir -p bin
	GO="$(GO)" $(GO) run ./deploy/internal/licenses >$@ || { rm -f $@; exit 1; }

.PHONY: install uninstall deb dist vulncheck

## install: both programs, the systemd unit, manual pages and shell completion, below
## PREFIX (/usr/local). sudo often has no Go in its path: then it takes what `make build` made
install: $(if $(shell command -v $(GO)),build)
	@test -x bin/dormouse-bench || { echo "Go is not in the path: run make build first" >&2; exit 1; }
	@deploy/install.sh

## uninstall: removes them; settings and data stay
uninstall:
	@deploy/install.sh uninstall

## deb: the same as a Debian package, in bin, with stripped programs; needs dpkg-deb
deb: STRIP_FLAGS = -s -w
deb: build
	@deploy/debian/build.sh

## dist: a release in bin/dist: programs, Debian packages, SBOMs and licenses for amd64 and arm64,
## and their checksums; needs jq and dpkg-deb
dist:
	@GO="$(GO)" deploy/dist.sh

## vulncheck: known flaws in what the programs call; SECURITY.md explains the findings.
## It asks vuln.go.dev, or the database of ARGS="-db URL"
vulncheck:
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 $(ARGS) ./node/cmd/dormouse ./bench/cmd/dormouse-bench

## test: all tests but those in a browser; less by PACKAGES="./node/...". Long tests
## run in a short form, and the longest not at all; SHORT= runs them whole, as CI does.
## Fewer collections of garbage spare the short form a tenth of its time
SHORT ?= -short
test:
	$(if $(SHORT),GOGC=300) $(GOTEST) $(SHORT) -timeout 15m $(TOGETHER) $(TESTED)

## cover: the share of statements that each package's own tests reach; less by PACKAGES.
## `go tool cover -html bin/cover.out` shows the lines
.PHONY: cover
cover:
	@mkdir -p bin
	$(GOTEST) $(SHORT) -timeout 30m $(TOGETHER) -coverprofile bin/cover.out $(TESTED)

## age: a whole node on a simulated clock, through 800 days and through jumps of the clock
.PHONY: age
age:
	AGE=1 GOGC=400 $(GOTEST) -count=1 -timeout 15m -run '^TestAge(Of|With)' $(ARGS) ./node/app

## browser: the tests of the web interface in Chromium
.PHONY: browser
browser:
	$(GOTEST) -timeout 30m -parallel 2 ./node/browser

## dataout: the tests of data out against mosquitto, nats-server, PostgreSQL and a fake of Kafka:
## those in node/internal/dataout/dataouttest, and in other files with the build tag "servers".
## ARGS="-bench Targets" also measures each target alone
DATAOUT = $(sort $(wildcard node/internal/dataout/dataouttest/*_test.go) $(shell grep -rl --include='*_test.go' --exclude-dir=node_modules '^//go:build servers' node bench))
.PHONY: dataout
dataout:
	$(GOTEST) -tags servers -count=1 -timeout 30m -parallel 8 $(ARGS) $(addprefix ./,$(sort $(dir $(DATAOUT)))) \
		-run "^($$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(t .*/\1/p' $(DATAOUT) | paste -sd '|' -))$$"

## bench-dataout: the goals of data out, each beside the same load without subscribers (25 minutes).
## ONLY=regexp chooses cases, FOR=5s shortens them, PROFILES=folder saves the node's CPU profiles
.PHONY: bench-dataout
bench-dataout: bin/dormouse
	DATAOUT_PROGRAM=$(abspath bin/dormouse) DATAOUT_FOR=$(FOR) DATAOUT_PROFILES=$(abspath $(PROFILES)) \
		$(GO) test -tags servers -vet=off -run '^$$' -bench 'Goals/$(if $(ONLY),^($(ONLY))$$)' -benchtime 1x -timeout 2h ./node/internal/dataout/dataouttest

vet:
	$(GO) vet -tags servers $(PACKAGES)

## race: the race detector on the tests of packages where goroutines meet
race:
	@if command -v gcc >/dev/null 2>&1; then \
		echo "$(GO) test -race -short -timeout 30m, where goroutines meet"; \
		CGO_ENABLED=1 $(GOTEST) -race -short -timeout 30m $(RACE); \
	elif [ "$$CI" = true ]; then \
		echo "race tests: there is no gcc, and CI must run them" >&2; exit 1; \
	else \
		echo "race tests skipped: there is no gcc on this machine"; \
	fi

## precompile: compiles what `make race` and `make upgrade` need, without running a test
.PHONY: precompile
precompile:
	@CGO_ENABLED=1 $(GO) list -race -export -test $(RACE) >/dev/null
	@awk '/^[0-9a-f]/ { print $$1 }' .ci/releases | GO="$(GO)" xargs -n 1 .ci/build-release >/dev/null

## bench: the goals of CPU per exchange, in turns with the last release or the commit AGAINST,
## which is built from the history of git (35 minutes). ONLY="Send|Update from" chooses rows, ROUNDS=n and
## SLEEPERS=n set the size, PROFILES=folder saves the nodes' CPU profiles. With ARGS it is `make report`
SPEED = bin/dormouse-bench speed --spawn bin/dormouse --duration 2s \
	$(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(PROFILES),--profiles "$(PROFILES)")
ifeq ($(ARGS),)
bench: build
	against=$$(GO="$(GO)" .ci/build-release $(AGAINST)) && \
		$(SPEED) --against "$$against/dormouse" --only "$(ONLY)" $(if $(SLEEPERS),--sleepers $(SLEEPERS)) --json bin/speed.json
else
bench: report
endif

## bench-million: a Send from sleep with a million devices, or SLEEPERS, in turns with 60 000 (20 minutes)
.PHONY: bench-million
bench-million: build
	$(SPEED) --only Send --sleepers $(or $(SLEEPERS),1000000) --against bin/dormouse --against-sleepers 60000 --json bin/speed-million.json

## bench-aged: a store of 100 000 devices, or SLEEPERS, with 400 days of history, against a fresh one (15 minutes).
## STORE=folder keeps the store or reuses it, ONLY="disk|send|lists|hour|slow|maintenance" chooses parts, FOR=5s shortens them
## aged-store: only builds that store into STORE
## bench-in-step: 5000 devices, or SLEEPERS, send READINGS=3000 in step at INTERVALS="1m 15m" while a bucket is packed (25 minutes)
## In each, DTLS=1 encrypts the traffic and NODE_FLAGS="..." are passed to the node
AGED = $(GO) test ./node/internal/devicedata/agedtest -vet=off -run '^$$' -benchtime 1x -timeout 3h \
	$(if $(SLEEPERS),-devices $(SLEEPERS)) $(if $(DTLS),-dtls) -node-flags="$(NODE_FLAGS)"
.PHONY: bench-aged aged-store bench-in-step
bench-aged:
	$(AGED) -bench Aged -store="$(abspath $(STORE))" $(if $(ONLY),-only "$(ONLY)") $(if $(FOR),-for $(FOR))
aged-store:
	$(AGED) -bench Aged -store="$(abspath $(or $(STORE),bin/aged-store))" -only disk
bench-in-step:
	$(AGED) -bench InStep $(if $(READINGS),-readings $(READINGS)) $(if $(INTERVALS),-intervals "$(INTERVALS)")

## bench-herd: 100 000 sleepers send within 2 s, beside notifications, a quiet tenant and a Read (6 minutes)
## bench-herd-cluster: the same on three nodes, which share all processors with the bench
## bench-overload: a million sleepers offer twice the node's pace, and then all they can (30 minutes)
## bench-restart: a million sleepers offer twice the node's pace, and the node is killed and restarted meanwhile (25 minutes)
## bench-failover: 300 000 sleepers send to three nodes at their pace, and one node is killed and stays down (10 minutes)
## bench-sends: a million sleepers send at 60 % of the pace for 30 minutes (an hour)
## bench-costs: the first Send after kill -9, and a Send that keeps an alarm open (5 minutes)
## bench-meters: 100 000 meters upload 48 readings each, which must be stored within 5 minutes
## bench-gateways: a Send for one of 1, 100 or 1000 end devices of a gateway, against that of a plain device (10 minutes)
## In each, SLEEPERS=n sets the size and SERVER=path the program; NODE_CPU and BENCH_CPU choose the processors
NODE_CPU  ?= 0
BENCH_CPU ?= 1
SERVER    ?= bin/dormouse
SLEEPING = --spawn "$(strip $(SERVER) $(NODE_FLAGS))" $(if $(SLEEPERS),--devices $(SLEEPERS)) --json bin/$(@:bench-%=%).json --html bin/$(@:bench-%=%).html $(ARGS)
.PHONY: bench-herd bench-herd-cluster bench-overload bench-restart bench-failover bench-sends bench-costs bench-meters bench-gateways
bench-herd bench-overload bench-restart bench-sends bench-costs bench-meters bench-gateways: build
	taskset -c $(BENCH_CPU) bin/dormouse-bench run bench/scenario/examples/$(@:bench-%=%).yaml --spawn-cpu $(NODE_CPU) $(SLEEPING)
bench-herd-cluster: build
	bin/dormouse-bench run bench/scenario/examples/herd.yaml --nodes 3 $(SLEEPING)
bench-failover: build
	bin/dormouse-bench run bench/scenario/examples/failover.yaml --nodes 3 $(SLEEPING)

## bench-resume: 100 000 sleepers without Connection ID wake at new addresses, resume their sessions and send (3 minutes)
## bench-resume-cpu: the CPU time of a resumed handshake against that of a full one, with keys and certificates (3 minutes)
## bench-resume-storm: 10 000 devices with certificates resume within 15 s at --handshake-rate 1000 (1 minute)
## bench-tls: the memory of 15 000 idle TLS connections, and UDP Updates beside 1000 more that do not read (3 minutes)
## SLEEPERS=n sets the size of the first three, and CONNECTIONS=n that of the last, which is less if ulimit -Hn demands it
CONNECTIONS ?= $(shell n=$$(( ($$(ulimit -Hn) - 1500) * 15 / 16 )); echo $$(( n < 15000 ? n : 15000 )))
.PHONY: bench-resume bench-resume-cpu bench-resume-storm bench-tls
bench-resume:       NODE_FLAGS = --dtls-resume always
bench-resume-storm: NODE_FLAGS = --dtls-resume always --handshake-rate 1000
bench-tls:          NODE_FLAGS = --max-tcp-connections $$((2 * $(CONNECTIONS)))
bench-tls:          override SLEEPERS = $(CONNECTIONS)
bench-resume bench-resume-cpu bench-resume-storm bench-tls: build
	taskset -c $(BENCH_CPU) bin/dormouse-bench run bench/scenario/examples/$(@:bench-%=%).yaml --spawn-cpu $(NODE_CPU) $(SLEEPING)

## bench-five-million: memory, disk and the first answer after kill -9 with five times a million sleepers,
## or SLEEPERS, against those with a million (two hours)
.PHONY: bench-five-million
AT_REST = bin/dormouse-bench run bench/scenario/examples/sleepers.yaml --spawn bin/dormouse
bench-five-million: build
	$(AT_REST) --devices $(or $(SLEEPERS),1000000) --json bin/sleepers-1x.json
	$(AT_REST) --devices $$((5 * $(or $(SLEEPERS),1000000))) --json bin/sleepers-5x.json
	bin/dormouse-bench compare bin/sleepers-1x.json bin/sleepers-5x.json --growth asleep.server.memory=5.5 \
		--growth asleep.server.disk=5.5 --growth crash.sleepers.update.first-answer=5.5

## report: more kinds of exchanges, of this build alone; large fleets by ARGS="--million --long"
.PHONY: report
report: build
	bin/dormouse-bench report --spawn bin/dormouse --nodes 3 $(ARGS)
	$(GO) test -run '^$$' -bench . -benchmem ./node/ingress

## pulls: 1000 devices download firmware at once by each protocol, or by ONLY=coaps
.PHONY: pulls
pulls: build
	PULLS_BIN=$(abspath bin) $(GO) test -run '^$$' -bench 'Pulls/$(if $(ONLY),^$(ONLY)$$)' -benchtime 1x -timeout 15m ./node/download

## scenario: a load test of bench/scenario/examples; its reports go to bin/
SCENARIO ?= mixed
.PHONY: scenario
scenario: build
	bin/dormouse-bench run bench/scenario/examples/$(SCENARIO).yaml --spawn bin/dormouse \
		--json bin/$(SCENARIO).json --html bin/$(SCENARIO).html $(ARGS)

## bulk: 100 000 devices are registered by a file of 10 MB, again, and deleted
bulk:
	BULK=100000 $(GO) test -count=1 -v -run '^TestBulkRegistration$$' -timeout 30m ./node/app

## firmware-walk: every mishap at every datagram of every kind of firmware update, simulated
.PHONY: firmware-walk firmware-kill
firmware-walk:
	WALK=all SEEDS=3000 $(GO) test -count=1 -v -run '^TestWalk|^TestManyMishaps$$' -timeout 30m ./node/updates

## firmware-kill: 1 MiB by push and by pull with 10 % loss, while nodes are killed; 15 minutes
firmware-kill:
	FIRMWARE_KILL=yes $(GO) test -count=1 -v -run '^TestMegabyteInRealTime$$' -timeout 40m ./node/updates

## campaign-kill: a campaign for 10 000 devices, or DEVICES=n, on three nodes in real time. Its deciding
## node is killed twice, and the devices judge it (10 minutes)
.PHONY: campaign-kill campaign-million
campaign-kill: DEVICES = 10000
campaign-kill:
	CAMPAIGN_KILL=$(DEVICES) $(GO) test -count=1 -v -run '^TestCampaignInRealTime$$' -timeout 60m ./node/updates

## campaign-million: times of a campaign for FLEET devices and of its pages, and what it adds to an Update
campaign-million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestCampaignTimes$$' -timeout 90m ./node/browser

## rules-million: what alarm rules cost a node with FLEET sleepers, and what they add to the latency of Updates
.PHONY: rules-million
rules-million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestSweepTimes$$' -timeout 60m ./node/browser

## consumption-export: the time and memory of exporting a month of half-hour readings from METERS meters and
## from a tenth of them, on one core. RECENT=1 exports the last 31 days, of which the newest are not compacted yet
METERS ?= 100000
.PHONY: consumption-export
consumption-export:
	METERS=$(METERS) RECENT=$(RECENT) $(GO) test -count=1 -v -run '^TestConsumptionExportTimes$$' -timeout 60m ./node/browser

## outage: of 5000 devices on three nodes 400 fall silent and 30 get a wrong key; a browser
## follows them from the overview (7 minutes)
.PHONY: outage million
outage:
	OUTAGE=full $(GO) test -count=1 -v -run '^TestOutage$$' -timeout 30m ./node/browser

## million: times of the pages with FLEET devices, and what open pages add to an Update
FLEET ?= 1000000
million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestMillion$$' -timeout 60m ./node/browser

## limited-million: times of the list, the map and the groups among FLEET devices, for a user limited to a tenth of them
limited-million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestLimitedUserAmongAMillion$$' -timeout 90m ./node/browser

## chaos: nodes are killed and stopped under load, the target of a subscription goes away, and the history is judged
chaos: build
	bin/dormouse-bench chaos --spawn bin/dormouse --nodes 1 --devices 2000 --for 2m --every 15s \
		--data-out --faults kill,stop,away,away-kill $(ARGS)

## compat: Go names, routes, parameters, flags and commands of the last release still exist;
## that is built from the history of git
.PHONY: compat
compat: build
	COMPAT=yes $(GO) test -count=1 -v -run '^TestCompatibleWithRelease$$' -timeout 30m .

## openapi: oapi-codegen makes a client from the OpenAPI document, which then uses a node
.PHONY: openapi
openapi: build
	OPENAPI=yes $(GO) test -count=1 -v -run '^TestGeneratedClient$$' .

## upgrade: clusters of all releases, with data of every kind, get this one under load; those
## are built from the history of git
upgrade:
	UPGRADE=yes $(GOTEST) -count=1 -run '^TestUpgradeFromRelease$$|^TestStatesBetweenReleases$$|^TestFiltersBetweenReleases$$' -timeout 30m ./node/app

## fuzz: every fuzz target for FUZZTIME
fuzz:
	@set -e; for package in $$($(GO) list ./...); do \
		for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz' || true); do \
			echo "$$package $$target"; \
			$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) $$package; \
		done; \
	done

## soak: the tests called TestSoak..., for SOAK each instead of half a minute
soak:
	SOAK=$(SOAK) $(GO) test -count=1 -v -run '^TestSoak' -timeout 0 ./...

## sim: simulated clusters with new seeds for SIM; SIM_SEED=n repeats one of them
sim:
	@if [ -n "$$SIM_SEED" ]; then $(GO) test -count=1 -v -run '^TestSimulation$$' ./cluster/sim; \
	else SIM=$(SIM) $(GO) test -count=1 -v -run '^TestLongSimulation$$' -timeout 0 ./cluster/sim; fi

## model: random scenarios against a model of measurements, events and alarms, with new seeds
## for MODEL_TIME; MODEL_SEED=n repeats one, and MODEL_PROGRAM=path tests that program
MODEL_TIME ?= 10m
.PHONY: model model-release
model:
	MODEL_TIME=$(MODEL_TIME) MODEL_PROGRAM=$(abspath $(MODEL_PROGRAM)) $(GOTEST) -count=1 -v -run '^TestModel$$' -timeout 0 ./node/internal/devicedata/datamodel

## model-release: the model test finds three known faults of the second release, which is built
## from the history of git
model-release:
	release=$$(GO="$(GO)" .ci/build-release bc5157f61abf) && MODEL_RELEASE="$$release/dormouse" \
		$(GOTEST) -count=1 -v -run '^TestModelFindsFaultsOfRelease$$' ./node/internal/devicedata/datamodel

## shots: pictures of every page in the folder SHOTS, desktop and phone, light and dark;
## some of them by ONLY=alarms
shots:
	SHOTS=$(abspath $(SHOTS)) $(GO) test -count=1 -run '^Test(Shots$(if $(ONLY),,|Outage|DrainAndStop|FirstDevice|.*OfAllDevices))$$' -timeout 15m ./node/browser

## picture: the screenshots of the README and the manual, taken from simulated devices
.PHONY: picture
picture:
	PICTURES=$(abspath docs) $(GO) test -count=1 -run '^TestPicture$$' ./node/browser

## pages: how long each web page takes at a node with DEVICES devices
DEVICES ?= 100000
.PHONY: pages
pages:
	DEVICES=$(DEVICES) $(GO) test -count=1 -v -run '^Test(Page|Chart)Times$$' -timeout 30m ./node/browser

## group-table: times of the table of groups for FLEET devices in GROUPS_OF_FLEET groups, for all devices and for a tenth
GROUPS_OF_FLEET ?= 1000
.PHONY: group-table
group-table:
	FLEET=$(FLEET) GROUPS_OF_FLEET=$(GROUPS_OF_FLEET) $(GO) test -run '^$$' -bench GroupTable -benchtime 5x -timeout 60m ./node/fleet

## attribute-search: time searches by attribute among FLEET devices, and print the memory of the search tables
.PHONY: attribute-search
attribute-search:
	FLEET=$(FLEET) $(GO) test -run '^$$' -bench AttributeSearch -benchtime 5x -timeout 60m ./node/fleet

## newest: the newest 100 measurements of all devices among a million values and among VALUES, and
## the ratio of their costs. PAGES=. adds the oldest 100, and those of half an hour
VALUES ?= 100000000
PAGES  ?= newest
.PHONY: newest
newest:
	VALUES=$(VALUES) $(GO) test -run '^$$' -bench 'Growth/././$(PAGES)' -benchtime 51x -timeout 2h ./node/telemetry

## bulk-operation: times of a bulk operation for DEVICES devices, and of its pages
.PHONY: bulk-operation
bulk-operation:
	DEVICES=$(DEVICES) $(GO) test -count=1 -v -run '^TestBulkTimes$$' -timeout 60m ./node/browser

## lint: go vet, gofmt, staticcheck on files that are newer than the first release, and
## types of the scripts of pages
lint: vet
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$unformatted" ]; then echo "not gofmt'ed:"; echo "$$unformatted"; exit 1; fi
	@GO="$(GO)" .ci/lint
	@if [ -x node/browser/node_modules/.bin/tsc ]; then \
		echo "tsc on the scripts of pages"; cd node/browser && node_modules/.bin/tsc -p .; \
	elif [ "$$CI" = true ]; then \
		echo "lint: tsc is not installed (npm ci in node/browser), and CI must run it" >&2; exit 1; \
	else \
		echo "the types of scripts are not checked: npm ci in node/browser installs tsc"; \
	fi

clean:
	rm -rf bin
