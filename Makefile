# `make help` lists the targets. Building and `make test` need only Go (the version in go.mod), make and git.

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

# The compiler is faster without DWARF, which stack traces and profiles do not need. For a
# debugger, build with GOFLAGS=-gcflags=all=-dwarf=true in the environment.
GOFLAGS += $(if $(findstring -gcflags,$(GOFLAGS)),,-gcflags=all=-dwarf=false)

# The programs in bin are optimized with a CPU profile (docs/decisions/profile-guided-build.md). The tests and the programs
# in bin/dev do without it, so that they share their objects.
PROFILE = node/cmd/dormouse/default.pgo
GOFLAGS += $(if $(findstring -pgo,$(GOFLAGS)),,-pgo=off)
PGO ?= $(PROFILE)

# Many tests wait, for elections, lifetimes and processes: so many packages, and tests in
# each, run at a time, however few processors there are. Those that take longest come first.
PACKAGES ?= ./...
TOGETHER ?= -p 4 -parallel 8
LONGEST  ?= ./node/app ./bench/chaos ./node/test/conformance ./node/admin ./node/ops/peers ./node/test/interop ./deploy ./bench/server ./cluster/members ./cluster/sim ./node/test/updates
ORDERED   = $(if $(filter ./...,$(PACKAGES)),$(addprefix dormouse/,$(LONGEST:./%=%)) $$($(GO) list ./... | grep -v -e /test/browser -e /test/releases -e /dataouttest),$$($(GO) list $(PACKAGES)))

# $(call select,SUITE) is the command that prints the arguments with which `go test` runs a suite.
select = $(GO) run ./internal/testkit/suite/selecttests $(1) $(ORDERED)
TESTED = $(call select,$(if $(SHORT),quick,all))

# The tests are faster when they collect garbage less often. The compiler is fastest if it rarely does.
LESS_GC ?= GOGC=300
export COMPILER_GC = GOGC=1000 GOMEMLIMIT=2GiB

# Tests keep their files in memory where there is room. On a disk, the syncs of one test
# wait behind the linker of the next, and its cluster loses a leader.
GOTEST = TMPDIR="$$(.ci/tmpdir)" $(GO) test -vet=off -toolexec="'$(CURDIR)/.ci/link-once'"

# Unchanged test programs are copied from this folder instead of being linked again. An empty value turns that off.
export TEST_PROGRAMS ?= $(if $(or $(XDG_CACHE_HOME),$(HOME)),$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/dormouse-tests)

# The race detector runs in the packages that start goroutines or use package sync, and in their folders of tests.
# Those that are left out look at nodes from outside, or run them by a clock of their own.
CONCURRENT = $(dir $(shell \
	grep -rlE --include='*.go' --exclude-dir=node_modules --exclude-dir=testdata '^[[:space:]]*go [a-zA-Z]|\.Go\b|^[[:space:]]"sync["/]' ./actors ./node ./cluster))
RACE = $(filter-out %/conformance/ %/interop/ %/browser/ %/sim/ %/dataouttest/ %/releases/,$(sort \
	$(CONCURRENT) $(wildcard $(addsuffix *test/,$(sort $(CONCURRENT))))))

# In these packages, it also runs the integration tests. Those of the other packages are long simulations
# and large inputs for code that the quick tests already cover.
RACE_INTEGRATION = ./node/app/ ./node/ops/peers/ ./node/transport/dtls/ ./actors/shell/ ./cluster/shards/ ./cluster/provider/

### Building and running
.PHONY: demo run cluster dev build install uninstall deb dist clean help

## demo: Starts a temporary node with a simulated town of water meters, and prints a link
##   and a login. Ctrl-C stops it and deletes its data.
demo: dev
	@bin/dev/dormouse-bench demo

## run: Starts a node that accepts unknown devices. ARGS="..." adds flags.
run: dev
	bin/dev/dormouse --accept-unknown $(ARGS)

## cluster: Starts three nodes on loopback, with their data in data/cluster. Ctrl-C stops
##   them.
cluster: dev
	@DORMOUSE="$${DORMOUSE:-bin/dev/dormouse}" deploy/local/three-nodes.sh $(ARGS)

## dev: Builds the two programs for those three targets in bin/dev. They share their objects
##   with the tests, but are slower than those of `make build`.
dev:
	@test -x bin/dev/dormouse || echo "Building the programs in bin/dev. The first build takes several minutes." >&2
	@$(COMPILER_GC) $(GO) build -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) $(STAMP) -o bin/dev/ ./node/cmd/dormouse ./bench/cmd/dormouse-bench

## build: Builds the server bin/dormouse, the device simulator bin/dormouse-bench, and
##   bin/THIRD-PARTY-LICENSES. The programs are optimized with a CPU profile, so this build
##   shares nothing with the tests. PGO=off leaves the profile out.
build: bin/dormouse bin/dormouse-bench bin/THIRD-PARTY-LICENSES

# The commit for --version, also where the go tool does not look for it.
STAMP = -ldflags="$(STRIP_FLAGS) -X=dormouse/internal/util/release.commit=$(shell git rev-parse HEAD 2>/dev/null)"

# Go knows best what is up to date.
.PHONY: bin/dormouse bin/dormouse-bench
bin/dormouse:
	$(COMPILER_GC) $(GO) build -trimpath -pgo=$(PGO) $(STAMP) -o $@ ./node/cmd/dormouse
bin/dormouse-bench:
	$(COMPILER_GC) $(GO) build -trimpath -pgo=$(PGO) $(STAMP) -o $@ ./bench/cmd/dormouse-bench

# This fails if a program links a module whose license is unknown.
.PHONY: bin/THIRD-PARTY-LICENSES
bin/THIRD-PARTY-LICENSES:
	@mkdir -p bin
	GO="$(GO)" $(GO) run ./deploy/internal/licenses >$@ || { rm -f $@; exit 1; }

## install: Installs both programs, the systemd unit, the manual pages and shell
##   completion below PREFIX (/usr/local). If Go is not in the path, as is common
##   with sudo, it installs the result of `make build`.
install: $(if $(shell command -v $(GO)),build)
	@test -x bin/dormouse-bench || { echo "Go is not in the path: run make build first" >&2; exit 1; }
	@deploy/install.sh

## uninstall: Removes the installed files, but keeps settings and data.
uninstall:
	@deploy/install.sh uninstall

## deb: Builds a Debian package with stripped programs in bin. It needs dpkg-deb.
deb: STRIP_FLAGS = -s -w
deb: build
	@deploy/debian/build.sh

## dist: Builds a release for amd64 and arm64 in bin/dist, with programs, Debian
##   packages, SBOMs, licenses and checksums. It needs jq and dpkg-deb.
dist:
	@GO="$(GO)" deploy/dist.sh

## clean: Deletes the folder bin.
clean:
	rm -rf bin

## help: Prints this list.
help:
	@awk '/^### / { printf "\n%s\n", substr($$0, 5) } \
		/^## [A-Z]/ { print substr($$0, 4) } \
		/^## [a-z0-9-]+: / { printf "  %-19s %s\n", substr($$2, 1, length($$2) - 1), substr($$0, length($$2) + 5) } \
		/^##   / { printf "  %-19s %s\n", "", substr($$0, 6) }' $(MAKEFILE_LIST)

### Testing
.PHONY: test integration cover race age browser dataout compat openapi upgrade lint vet vulncheck compile precompile

## test: Runs the quick tests. PACKAGES="./node/..." selects packages, and
##   ARGS="-count=1" adds flags for `go test`. With SHORT= it also runs everything
##   that `make integration` runs.
SHORT ?= -short
test:
	@packages=$$($(TESTED)) && $(LESS_GC) $(GOTEST) $(SHORT) -timeout 30m $(TOGETHER) $$packages $(ARGS)

## integration: Runs the tests that `make test` leaves out or shortens, such as those with
##   real elections, processes or other programs. It accepts PACKAGES and ARGS too.
integration:
	@tests=$$($(call select,integration)) && $(LESS_GC) $(GOTEST) -timeout 30m $(TOGETHER) $$tests $(ARGS)

## cover: Runs the same tests as `make test`, and prints the share of statements that
##   each package's own tests reach. `go tool cover -html bin/cover.out` shows the
##   lines.
cover:
	@mkdir -p bin
	@packages=$$($(TESTED)) && $(GOTEST) $(SHORT) -timeout 30m $(TOGETHER) -coverprofile bin/cover.out $$packages $(ARGS)

## race: Runs the quick tests of concurrent packages under the race detector, and the
##   integration tests of nodes and clusters in their short form. It needs gcc.
##   RACE_PART=2/3 runs only the second third of those integration tests.
# By default, the race detector lets each test program and each node sleep for a second before it exits.
race:
	@if command -v gcc >/dev/null 2>&1; then \
		echo "$(GO) test -race -short, where goroutines meet"; \
		CGO_ENABLED=1 GORACE="atexit_sleep_ms=0 $$GORACE" $(LESS_GC) INTEGRATION="$(RACE_INTEGRATION)" TEST_PROGRAMS= \
			$(GOTEST) -race -short -timeout 45m $(RACE_INTEGRATION) $(RACE) $(ARGS); \
	elif [ "$$CI" = true ]; then \
		echo "race tests: there is no gcc, and CI must run them" >&2; exit 1; \
	else \
		echo "race tests skipped: there is no gcc on this machine"; \
	fi

## age: Takes a whole node through 800 simulated days, and through jumps of its clock.
age:
	AGE=1 GOGC=400 $(GOTEST) -count=1 -timeout 60m -run '^TestAge(Of|With)' $(ARGS) ./node/app

## balancers: Lets clusters lose nodes and zones behind HAProxy and nginx, with the
##   configurations in deploy.
.PHONY: balancers
balancers:
	BALANCERS=yes $(GOTEST) -count=1 -timeout 20m $(ARGS) ./bench/test/balancertest

## faults: Gives real nodes damaged files, failing disks and broken links. It needs strace,
##   nft and conntrack. TRIALS=n runs more trials, SEED=n repeats one, and ARGS="-v" shows them.
.PHONY: faults
faults: build
	FAULTS=$(abspath bin/dormouse) $(GOTEST) -count=1 -parallel 4 -timeout 0 $(ARGS) ./bench/test/faulttest

## kubernetes: Installs, upgrades and restores the Helm chart on a real Kubernetes control
##   plane without containers. It needs helm, kubectl, etcd and the Kubernetes servers.
.PHONY: kubernetes
kubernetes:
	KUBERNETES=yes $(GOTEST) -count=1 -timeout 20m -run '^TestKubernetes' $(ARGS) ./deploy

## s3: Tests backups against a real S3 server on loopback, and kills the command, the
##   node and the server. The server is rclone, or SeaweedFS with S3=seaweedfs.
##   `make integration` runs the same tests with rclone.
.PHONY: s3
S3 ?= rclone
s3:
	S3=$(S3) $(GOTEST) -count=1 -timeout 20m $(ARGS) ./bench/test/s3backuptest

## browser: Tests the web interface in Chromium.
browser:
	$(GOTEST) -timeout 30m -parallel 2 ./node/test/browser

## dataout: Tests data forwarding against mosquitto, nats-server, PostgreSQL and a fake
##   Kafka. It runs package dataouttest and all tests with the build tag "servers".
##   ARGS="-bench Targets" also measures each target.
DATAOUT = $(sort $(wildcard node/service/dataout/dataouttest/*_test.go) $(shell grep -rl --include='*_test.go' --exclude-dir=node_modules '^//go:build servers' node bench))
dataout:
	$(GOTEST) -tags servers -count=1 -timeout 30m -parallel 8 $(ARGS) $(addprefix ./,$(sort $(dir $(DATAOUT)))) \
		-run "^($$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(t .*/\1/p' $(DATAOUT) | paste -sd '|' -))$$"

## compat: Checks that the Go client, routes, parameters, flags and commands of the last
##   release still exist. It builds that release from the git history.
compat: build
	COMPAT=yes $(LESS_GC) $(GO) test -vet=off -count=1 -v -run '^TestCompatibleWithRelease$$' -timeout 30m ./internal/testkit/repotest

## openapi: Generates clients for Go and TypeScript from the OpenAPI document, and runs them
##   against a node. Run `npm ci` in node/test/typescript first.
openapi: build
	OPENAPI=yes $(LESS_GC) $(GO) test -vet=off -count=1 -v -run '^TestGenerated(TypeScript)?Client$$' ./internal/testkit/repotest

## upgrade: Upgrades a cluster of the last release under load, with data of every kind. It
##   builds that release from the git history.
upgrade:
	UPGRADE=yes $(GOTEST) -count=1 -parallel 2 -run '^Test(UpgradeFromRelease|StatesBetweenReleases|FiltersBetweenReleases)$$' -timeout 30m ./node/app

## releases: Opens the data directories and backups that all releases have written. Its first
##   run takes a few minutes, because it builds a program whose clock it can set.
.PHONY: releases
releases:
	$(LESS_GC) $(GOTEST) -count=1 -timeout 30m $(ARGS) ./node/test/releases

## fixture: Writes the fixture of the last release in .ci/releases, with that release's own
##   program.
.PHONY: fixture
fixture:
	release=$$(GO="$(GO)" .ci/build-release) && FIXTURE="$$(tail -n 1 .ci/releases)" FIXTURE_PROGRAM="$$release/dormouse" \
		$(GO) test -count=1 -run '^TestWriteFixture$$' ./node/test/releases

## lint: Runs `go vet` and gofmt, checks the types in the scripts of the web pages, and
##   runs staticcheck on the files that are newer than the first release. In their source,
##   it also rejects side effects in the head of an if statement.
lint: vet
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$unformatted" ]; then echo "not gofmt'ed:"; echo "$$unformatted"; exit 1; fi
	@GO="$(GO)" .ci/lint
	@if [ -x node/test/browser/node_modules/.bin/tsc ]; then \
		echo "tsc on the scripts of pages"; cd node/test/browser && node_modules/.bin/tsc -p .; \
	elif [ "$$CI" = true ]; then \
		echo "lint: tsc is not installed (npm ci in node/test/browser), and CI must run it" >&2; exit 1; \
	else \
		echo "the types of scripts are not checked: npm ci in node/test/browser installs tsc"; \
	fi

## vet: Runs `go vet`.
vet:
	$(LESS_GC) $(GO) vet -tags servers $(PACKAGES)

## vulncheck: Looks for known vulnerabilities at vuln.go.dev, or in the database of
##   ARGS="-db URL". SECURITY.md explains the findings.
vulncheck:
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 $(ARGS) ./node/cmd/dormouse ./bench/cmd/dormouse-bench

# Compilers with one thread each, which rarely collect garbage, need the least processor time but much memory.
IN_BULK = GOMAXPROCS=1 GOGC=1000 GOMEMLIMIT=3GiB GOFLAGS="$(GOFLAGS) -p=$$(getconf _NPROCESSORS_ONLN)"

## compile: Compiles all packages and links their test programs, without running a test.
compile:
	@$(IN_BULK) $(GOTEST) -exec=true ./... >/dev/null

## precompile: Compiles what `make compat`, `make upgrade` and `make race` need, without
##   running a test.
precompile:
	@GO="$(GO)" $(IN_BULK) .ci/build-release >/dev/null
	@CGO_ENABLED=1 $(IN_BULK) $(GO) list -race -export -test $(RACE) >/dev/null

### Long-running and randomized tests
.PHONY: fuzz soak sim model chaos firmware-walk firmware-kill campaign-kill outage

## fuzz: Runs each fuzz target for FUZZTIME (10s).
fuzz:
	@set -e; for package in $$($(GO) list ./...); do \
		for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz' || true); do \
			echo "$$package $$target"; \
			$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) $$package; \
		done; \
	done

## soak: Runs each test whose name begins with TestSoak for SOAK (30m).
soak:
	SOAK=$(SOAK) $(GO) test -count=1 -v -run '^TestSoak' -timeout 0 ./...

## sim: Simulates clusters with new seeds for SIM (10m). SIM_SEED=n repeats one seed.
sim:
	@if [ -n "$$SIM_SEED" ]; then $(GO) test -count=1 -v -run '^TestSimulation$$' ./cluster/sim; \
	else SIM=$(SIM) $(GO) test -count=1 -v -run '^TestLongSimulation$$' -timeout 0 ./cluster/sim; fi

## model: Checks measurements, events and alarms against a reference model, with new
##   seeds for MODEL_TIME (10m). MODEL_SEED=n repeats one seed, and
##   MODEL_PROGRAM=path tests another build.
MODEL_TIME ?= 10m
model:
	MODEL_TIME=$(MODEL_TIME) MODEL_PROGRAM=$(abspath $(MODEL_PROGRAM)) $(GOTEST) -count=1 -v -run '^TestModel$$' -timeout 0 ./node/test/datamodel

## chaos: Kills and stops nodes under load, makes a subscription's target unavailable,
##   and checks that nothing was lost or done twice.
chaos: build
	bin/dormouse-bench chaos --spawn bin/dormouse --nodes 1 --devices 2000 --for 2m --every 15s \
		--data-out --faults kill,stop,away,away-kill $(ARGS)

## firmware-walk: Simulates every failure at every datagram of every kind of firmware update.
firmware-walk:
	WALK=all SEEDS=3000 $(GO) test -count=1 -v -run '^TestWalk|^TestManyMishaps$$' -timeout 30m ./node/test/updates

## firmware-kill: Pushes and pulls 1 MiB of firmware with 10 % packet loss while nodes are
##   killed (15 minutes).
firmware-kill:
	FIRMWARE_KILL=yes $(GO) test -count=1 -v -run '^TestMegabyteInRealTime$$' -timeout 40m ./node/test/updates

## campaign-kill: Runs a campaign for 10 000 devices (or DEVICES=n) on three nodes, kills the
##   deciding node twice, and checks the result at the devices (10 minutes).
campaign-kill: DEVICES = 10000
campaign-kill:
	CAMPAIGN_KILL=$(DEVICES) $(GO) test -count=1 -v -run '^TestCampaignInRealTime$$' -timeout 60m ./node/test/updates

## outage: Follows an outage in a browser. Of 5000 devices on three nodes, 400 fall
##   silent and 30 get a wrong key (7 minutes).
outage:
	OUTAGE=full $(GO) test -count=1 -v -run '^TestOutage$$' -timeout 30m ./node/test/browser

### Screenshots
.PHONY: shots picture

## shots: Saves screenshots of every page in the folder SHOTS, for desktop and phone,
##   light and dark. ONLY=alarms selects pages.
shots:
	SHOTS=$(abspath $(SHOTS)) $(GO) test -count=1 -run '^Test(Shots$(if $(ONLY),,|Outage|DrainAndStop|FirstDevice|.*OfAllDevices))$$' -timeout 15m ./node/test/browser

## picture: Regenerates the screenshots of the README and the manual.
picture:
	PICTURES=$(abspath docs) $(GOTEST) -count=1 -run '^TestPicture$$' ./node/test/browser

include bench/benchmarks.mk
