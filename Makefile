# Every target checks that the SDK is installed, restores exactly what the lock files name, and builds in Release.

export DOTNET_CLI_TELEMETRY_OPTOUT := 1
export DOTNET_NOLOGO := 1
export DOTNET_SKIP_FIRST_TIME_EXPERIENCE := 1

SOLUTION := Sched.slnx
OUTPUT := artifacts/bin

# The directory with the schedd that the tests start. SCHED_PROGRAMS selects the output of 'make publish'.
PROGRAMS := $(or $(SCHED_PROGRAMS),$(OUTPUT)/Server/release)

# The output of 'make publish-node'.
RELEASE_NODE := $(CURDIR)/artifacts/node

# The programs look for the runtime where installers put it, not on the PATH; this points them to the one that built them.
export DOTNET_ROOT ?= $(dir $(realpath $(shell command -v dotnet 2>/dev/null)))

.DEFAULT_GOAL := help
.PHONY: help programs build verify bench-smoke publish nuget dist screenshots test test-long test-all test-chaos test-upgrade test-clients \
  test-kubernetes test-gray test-guarantees soak soak-check check check-format check-benchmarks sim sim-black-box mutants demo bench-tenants bench-idle-workers bench bench-checkpoints bench-footprint bench-backlog \
  bench-changes bench-submit-keys bench-top-of-the-hour bench-dashboard bench-keys bench-sustained bench-features bench-outbox test-python test-node test-proxy test-codec node-client packages docs docs-reference format public-api \
  record-release sdk restore bench-schedules publish-node

# Tunes the compiler's own JIT and garbage collector, which halves its CPU time. The variables are set for build commands
# only, so that nodes and tests do not inherit them. The numbers are hexadecimal.
DOTNET := DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=300 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 \
  DOTNET_GCgen0size=0x10000000 DOTNET_EnableWriteXorExecute=0 dotnet

# Analyzers are 60 % of a build, so they run only on the projects in ANALYZE: 'all', or names such as "Cli Server".
ANALYZE ?=
RELEASE_BUILD := --configuration Release --verbosity quiet
FAST := $(RELEASE_BUILD) --property:RunAnalyzers=false

# Targets without a '##' comment are rarely needed; the comment above each one describes it.
help:
	@awk -F ':.*## ' '/^##@ / { print substr($$0, 5) } /^[a-z-]+:.*## / { printf "  %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	@echo "More targets: see the Makefile and docs/testing.md."

##@ Run

# link PROJECT/PROGRAM NAME: makes a built program available as bin/NAME.
link = mkdir -p bin && ln -sf ../$(OUTPUT)/$(dir $1)release/$(notdir $1) bin/$2

programs: sdk ## Build only bin/schedd and bin/schedctl.
	@$(DOTNET) build Programs.slnf $(FAST) --property:RestoreLockedMode=true
	@$(call link,Server/schedd,schedd) && $(call link,Cli/schedctl,schedctl)

# With BUILT=1 nothing is built again: for a run of several targets, also side by side, after the first one.
ifdef BUILT
build:
else
build: restore ## Build everything, including the tests.
	@$(DOTNET) build $(SOLUTION) $(RELEASE_BUILD) --property:Analyze="$(or $(ANALYZE),none)" --no-restore
	@$(call link,Server/schedd,schedd) && $(call link,Cli/schedctl,schedctl)
	@$(call link,Simulator/Sched.Tests.Simulator,simulator)
endif

# DEMO=dashboard fills the dashboard with sample data and runs until it is stopped.
DEMO ?= jobs
KILLS ?=
TTL ?=
# A demo needs few projects, so a fresh clone need not build the others first.
DEMO_PROJECTS := jepsen-style $(if $(filter mail dashboard,$(DEMO)),tests/programs/hooks) $(if $(filter mail,$(DEMO)),docs/samples/shop)
demo: sdk ## Run a demo: DEMO=jobs|mail|schedules|outage|restore|zombie|kills
	@$(if $(BUILT),,for project in $(DEMO_PROJECTS); do \
	  echo "Building $$project and the programs that it starts..."; \
	  $(DOTNET) build $$project $(FAST) --property:RestoreLockedMode=true || exit 1; \
	done)
	@$(OUTPUT)/JepsenStyle/release/jepsen-style demo --demo $(DEMO) \
	  $(if $(KILLS),--kills $(KILLS)) $(if $(TTL),--ttl-secs $(TTL))

# DocFX is pinned in .config/dotnet-tools.json. Its warnings include broken links and anchors.
docs: build ## Build the documentation site in artifacts/site. SERVE=1 serves it.
	@rm -rf artifacts/docs artifacts/site
	@dotnet tool restore >/dev/null
	@dotnet docfx .config/docfx.json --warningsAsErrors --logLevel warning $(if $(SERVE),--serve)

# Regenerates docs/reference from the source code, and the README's performance table from the benchmark results.
docs-reference: build
	@UPDATE_GOLDEN=1 $(OUTPUT)/Unit/release/Sched.Tests.Unit -class "*.ReferenceTests" -reporter quiet -noLogo

##@ Test

test: build ## Run the quick tests. Needs only the .NET SDK.
	@tests/run quick

# BASE defaults to the commit at which this branch left origin/main, or main.
verify: sdk ## Run the checks that the changes since BASE affect.
	@.ci/verify $(BASE)

# Run all other tests. .ci/install installs the programs that some of them need.
test-long: build
	@tests/run long

test-all: test test-node test-long test-python test-stored-data ## Run all tests. .ci/install installs what they need.

# Lint, type-check and test the Python client. .ci/install installs the tools. The tests mostly wait, so they run in
# several processes.
test-python test-node: export SCHEDCTL ?= $(abspath $(or $(SCHED_PROGRAMS),$(OUTPUT)/Cli/release))/schedctl
test-python: export SCHEDD ?= $(abspath $(PROGRAMS))/schedd
test-python: BENCH_PYTHON := $(abspath $(wildcard bench/clients/*.py))
test-python: build
	@cd clients/python && python3 -m ruff check --config pyproject.toml . $(BENCH_PYTHON) ../../docs/samples/fastapi && \
	  python3 -m ruff format --check --config pyproject.toml src tests $(BENCH_PYTHON) ../../docs/samples/fastapi && \
	  MYPYPATH=src python3 -m mypy --follow-imports=silent $(BENCH_PYTHON) && \
	  python3 -m mypy && python3 -m pytest --quiet --numprocesses 3

# Open the recorded data of every release. FROM=releases instead builds each release, and upgrades three of its nodes.
test-stored-data: export SCHED_PROGRAMS := $(abspath $(or $(SCHED_PROGRAMS),bin))
test-stored-data: export SCHED_RELEASES := $(abspath artifacts/releases)
test-stored-data: build
	@python3 -m ruff check --no-cache tests/stored-data && python3 -m ruff format --no-cache --check tests/stored-data
ifeq ($(FROM),releases)
	@while read -r name commit; do \
	  rm -rf artifacts/released && git worktree prune && git worktree add --detach artifacts/released $$commit && \
	  $(MAKE) --no-print-directory --directory artifacts/released publish BUILT= DIR="$(SCHED_RELEASES)/$$name" </dev/null && \
	  git worktree remove --force artifacts/released || exit 1; \
	done <tests/stored-data/releases.txt
endif
	@cd tests/stored-data && python3 -B -m pytest --quiet --numprocesses 2 test_$(or $(FROM),recordings).py

# Check and test the Node.js client. The long tier needs the client that this builds.
test-node: build node-client
	@cd bench/clients && ../../clients/node/node_modules/.bin/biome ci --error-on-warnings .
	@cd clients/node && npm run --silent lint && \
	  SCHEDD=$(abspath $(PROGRAMS))/schedd npm test --silent

# Run the conformance suite through an nginx with default settings.
test-proxy: build
	@test -f clients/node/dist/index.js || $(MAKE) --no-print-directory node-client
	@SCHED_TEST_PROXY=nginx $(OUTPUT)/Integration/release/Sched.Tests.Integration -class "*.ConformanceTests" \
	  -failSkips -noLogo

# Run the conformance suite with a payload codec in every client.
test-codec: build
	@test -f clients/node/dist/index.js || $(MAKE) --no-print-directory node-client
	@SCHED_TEST_CODEC=aes-gcm $(OUTPUT)/Integration/release/Sched.Tests.Integration -class "*.ConformanceTests" \
	  -failSkips -noLogo

node-client: clients/node/node_modules/.package-lock.json
	@rm -rf clients/node/dist clients/node/build
	@npm run --prefix clients/node --silent build

clients/node/node_modules/.package-lock.json: clients/node/package-lock.json
	@npm ci --prefix clients/node --ignore-scripts --no-audit --no-fund --loglevel error >/dev/null

check: ## Run the analyzers and verify the formatting.
	@$(MAKE) --no-print-directory build check-format check-benchmarks ANALYZE=all BUILT=

# Run each microbenchmark once.
check-benchmarks: build
	@$(OUTPUT)/Bench/release/Bench --job Dry --inProcess --filter '*' --artifacts artifacts/bench \
	  >artifacts/bench.log 2>&1 || { cat artifacts/bench.log; exit 1; }
	@echo "Benchmarks that ran: $$(sed -n 's/^Global.*executed benchmarks: //p' artifacts/bench.log)."

check-format: sdk
	@dotnet format whitespace . --folder --exclude artifacts clients/node --verify-no-changes

SEEDS ?= 200
sim: build ## Run the simulator: SEEDS=200
	@bin/simulator run $(SEEDS)

sim-black-box: build ## Run the simulator with the black-box checker: SEEDS=200
	@bin/simulator --black-box run $(SEEDS)

MUTANTS ?=
TRIES ?= 10
mutants: build ## Run mutation tests: MUTANTS="M04 S" TRIES=10
	@$(OUTPUT)/Mutants/release/Sched.Tests.Mutants --tries $(TRIES) --seeds $(SEEDS) $(MUTANTS)

MODE ?= long
# ONLY and EXCEPT select suites, such as ONLY="flip,disk errors".
test-chaos: build ## Inject crashes and disk faults, as root: MODE=long|short
	@$(OUTPUT)/JepsenStyle/release/jepsen-style durability --mode $(MODE) $(if $(SEED),--seed $(SEED)) \
	  $(if $(ONLY),--only "$(ONLY)") $(if $(EXCEPT),--except "$(EXCEPT)")

# The long mode times a failover on overloaded cores, where any other build waits mostly for the JIT compiler.
GRAY_NODE := $(if $(SCHED_NODE),,$(if $(filter long,$(MODE)),$(RELEASE_NODE)/schedd))
test-gray: build $(if $(GRAY_NODE),publish-node) ## Inject gray failures: MODE=long|short
	@$(OUTPUT)/JepsenStyle/release/jepsen-style gray --mode $(MODE) $(if $(GRAY_NODE),--schedd "$(GRAY_NODE)")

SECS ?= 60
test-guarantees: build ## Check the guarantees through every client, under faults: SECS=60 ROUNDS=3 SEED=1
	@test -f clients/node/dist/index.js || $(MAKE) --no-print-directory node-client
	@$(OUTPUT)/JepsenStyle/release/jepsen-style guarantees --secs $(SECS) --rounds $(ROUNDS) $(if $(SEED),--seed $(SEED))

MINUTES ?= 120
RATE ?= 2000
SOAK ?= artifacts/soak
soak: build ## Run a mixed load with kills, and plot the nodes' usage, as root: MINUTES=120 RATE=2000 SOAK=artifacts/soak
	@test -f clients/node/dist/index.js || $(MAKE) --no-print-directory node-client
	@$(OUTPUT)/JepsenStyle/release/jepsen-style soak --minutes $(MINUTES) --rate $(RATE) --out $(SOAK) $(ARGS)

# Repeat the plot and the checks of the finished soak in SOAK.
soak-check: build
	@$(OUTPUT)/JepsenStyle/release/jepsen-style soak-check --out $(SOAK)

ROUNDS ?= 3
# Upgrades this build to a simulated next version. FROM=baseline upgrades the commit in tests/upgrade-baseline to this build.
test-upgrade: build ## Test a rolling upgrade and a rollback: ROUNDS=3 FROM=baseline
ifeq ($(FROM),baseline)
	@rm -rf artifacts/baseline && git worktree prune && git worktree add --detach artifacts/baseline $$(cat tests/upgrade-baseline)
	@$(MAKE) --no-print-directory --directory artifacts/baseline publish DIR=artifacts/sched
	@$(OUTPUT)/JepsenStyle/release/jepsen-style durability --rounds $(ROUNDS) --baseline artifacts/baseline/artifacts/sched
	@git worktree remove --force artifacts/baseline
else ifdef FROM
	$(error FROM must be 'baseline' or unset, not '$(FROM)')
else
	@rm -rf artifacts/next && $(OUTPUT)/Mutants/release/Sched.Tests.Mutants next $(PROGRAMS) artifacts/next
	@$(OUTPUT)/JepsenStyle/release/jepsen-style durability --next artifacts/next --rounds $(ROUNDS)
endif

DASHBOARD ?= http://127.0.0.1:7073
SCREENSHOTS ?= artifacts/screenshots
# Take screenshots of the dashboard at DASHBOARD into SCREENSHOTS, for example of 'make demo DEMO=dashboard'.
screenshots: build
	@SCREENSHOTS_OF=$(DASHBOARD) SCREENSHOTS_TO=$(abspath $(SCREENSHOTS)) $(OUTPUT)/Integration/release/Sched.Tests.Integration \
	  -class "*ScreenshotTests"

# Format the code.
format: restore
	@dotnet format $(SOLUTION) --no-restore

##@ Benchmark

BULLMQ := bench/bullmq/node_modules/.package-lock.json
$(BULLMQ): bench/bullmq/package-lock.json
	@npm ci --prefix bench/bullmq --ignore-scripts --no-audit --no-fund --loglevel error >/dev/null

# KEEP=1 updates the comparison results in docs/concepts/benchmarks.md, and then the README's table.
KEEP ?=
ARGS ?=
bench: build publish ## Compare Sched with other schedulers (40 minutes).
	@! command -v npm >/dev/null || $(MAKE) --no-print-directory $(BULLMQ)
	@SCHED_PROGRAMS="$(DIR)" $(OUTPUT)/ClusterBench/release/cluster-bench compare --chart artifacts/bench.svg $(ARGS) \
	  >artifacts/bench.md; status=$$?; cat artifacts/bench.md; exit $$status
	@$(if $(KEEP),cp artifacts/bench.svg docs/images/performance.svg && \
	  printf '\n![Bar charts of the first table](../images/performance.svg)\n\n%s\n\n' "$$(cat artifacts/bench.md)" | \
	  sed -i -e '/^## Comparison results/r /dev/stdin' -e '/^## Comparison results/,/^## /{/^## /!d}' \
	    docs/concepts/benchmarks.md)
	@$(if $(KEEP),$(MAKE) --no-print-directory docs-reference BUILT=1)

# These measure the programs in SCHED_PROGRAMS, or else publish this checkout. bench/README.md lists their ARGS.
MEASURED := $(if $(SCHED_PROGRAMS),,publish)
MEASURE = SCHED_PROGRAMS="$(or $(SCHED_PROGRAMS),$(DIR))" $(OUTPUT)/ClusterBench/release/cluster-bench
bench-top-of-the-hour: build $(MEASURED) ## Measure spikes from a cold store on limited disks (root, up to an hour).
	@$(MEASURE) top-of-the-hour $(ARGS)

bench-backlog: build $(MEASURED) ## Measure 10,000 jobs/s and a failover with 100 million jobs (root, 20 minutes).
	@$(MEASURE) backlog $(ARGS)

# Cancel, reschedule, and set and cancel by unique key. ARGS="--disk limited" makes the store cold, and requires root.
bench-changes: build $(MEASURED)
	@$(MEASURE) changes $(ARGS)

# Submit 1,000 jobs per request, without keys and with 1,000 alternating keys.
bench-submit-keys: build $(MEASURED)
	@for keys in 0 1000; do $(MEASURE) submits --clients 4 --block 1000 --warm-secs 12 --keys $$keys $(ARGS) || exit; done

# Smoke-test the benchmark: every system, tiny sizes, one round. Fails if a system is not installed.
bench-smoke: build node-client $(BULLMQ)
	@$(OUTPUT)/ClusterBench/release/cluster-bench compare --systems all --size smoke --chart artifacts/peers.svg \
	  >artifacts/peers.log 2>&1 || { cat artifacts/peers.log; exit 1; }
	@python3 bench/clients/features.py --schedd $(PROGRAMS)/schedd --rounds 1 --warm-up-secs 0.1 --secs 0.1

# Compare each feature, through each client, with BullMQ, Celery and DBOS; 15 minutes. ARGS=--help lists options.
bench-features: build node-client $(BULLMQ) $(MEASURED)
	@python3 bench/clients/features.py --schedd "$(or $(SCHED_PROGRAMS),$(DIR))/schedd" $(ARGS)

# Measure the rate and latency of the outbox in Python and Node.js; three minutes.
bench-outbox: node-client $(MEASURED)
	@python3 bench/clients/outbox.py "$(or $(SCHED_PROGRAMS),$(DIR))"

# Measure the cold start and warm latency of ReadyToRun nodes at a constant rate. ARGS="--rate N --secs N --keys N"
bench-sustained: build publish
	@SCHED_PROGRAMS="$(DIR)" $(OUTPUT)/ClusterBench/release/cluster-bench sustained $(ARGS)

# Measure one tenant's start latency during another tenant's spike.
bench-tenants: build
	@$(OUTPUT)/ClusterBench/release/cluster-bench tenants

# Flood each RPC from one namespace and measure another; ten minutes. ARGS="--secs N --rpcs ListJobs,Work"
bench-isolation: build
	@$(OUTPUT)/ClusterBench/release/cluster-bench isolation $(ARGS)

# Check the weights and limits of 100,000 keys. ARGS="--part shares|limits" selects one part.
bench-keys: build
	@$(OUTPUT)/ClusterBench/release/cluster-bench keys $(ARGS)

# Measure every dashboard view with a million jobs. ARGS="--jobs N --keys N --schedules N" changes the sizes.
bench-dashboard: build
	@$(OUTPUT)/ClusterBench/release/cluster-bench dashboard $(ARGS)

# Fire a million schedules at the same time on ReadyToRun nodes; seven minutes. ARGS="--schedules N"
bench-schedules: build publish
	@SCHED_PROGRAMS="$(DIR)" $(OUTPUT)/ClusterBench/release/cluster-bench schedules $(ARGS)

# Measure what 2,000 idle workers cost the leader.
bench-idle-workers: build
	@$(OUTPUT)/ClusterBench/release/cluster-bench fleet

# Measure the memory and disk footprint of one job and one schedule; three minutes.
bench-footprint: build
	@$(OUTPUT)/Bench/release/Bench sizes

# Write, check and read the checkpoints of very large states; 5 GB of memory, 10 minutes.
bench-checkpoints: build
	@$(OUTPUT)/Bench/release/Bench checkpoints

##@ Release

DIR ?= artifacts/sched
publish: sdk ## Publish ReadyToRun programs: DIR=artifacts/sched
	@for program in server/Server.csproj cli/Cli.csproj; do \
	  $(DOTNET) publish $$program $(FAST) --runtime "$$(dotnet --info | awk '/RID:/ { print $$2 }')" \
	    --no-self-contained --property:PublishReadyToRun=true --output "$(DIR)" || exit 1; \
	done
	@cp deploy/*.service "$(DIR)"

# Publish schedd as the release packages have it: precompiled together with .NET, which takes five minutes. It has its
# own intermediate files, because 'make publish' cannot use them.
publish-node: sdk
	@$(DOTNET) publish server/Server.csproj $(FAST) --use-current-runtime --self-contained \
	  --property:PublishReadyToRun=true --artifacts-path "$(RELEASE_NODE)-build" --output "$(RELEASE_NODE)"

# Write only the NuGet packages and .NET tools, which needs neither Python nor Node.js.
nuget: build
	@dotnet pack $(SOLUTION) --configuration Release --no-build --output artifacts/packages --verbosity quiet

packages: nuget node-client ## Write the NuGet, Python and npm packages to artifacts/packages.
	@cd clients/python && python3 -m hatchling build --target wheel --directory ../../artifacts/packages
	@npm pack ./clients/node --ignore-scripts --silent --pack-destination artifacts/packages

# The same commit gives the same bytes everywhere: no path of this machine is in the programs, and all files have the
# commit's time. The tests run one at a time, because several of them limit how long a cluster may pause.
dist: export CI := true
dist: export SOURCE_DATE_EPOCH = $(shell git log -1 --format=%ct)
dist: packages ## Build and test all release packages in artifacts/dist.
	@deploy/packages.sh artifacts/dist
	@$(OUTPUT)/Integration/release/Sched.Tests.Integration -trait "Category=Packages" -parallelMode none $(TRY)

# Run the Kubernetes scenarios with the image of 'make dist', or IMAGE: SCENARIOS="lost_volume scale". Default: all.
test-kubernetes: build
	@PATH="$$PATH:/opt/sched-tests/kubernetes/bin" SCENARIOS="$(SCENARIOS)" IMAGE="$(IMAGE)" \
	  $(OUTPUT)/Integration/release/Sched.Tests.Integration -class "*.KubernetesTests" -failSkips -showLiveOutput

RELEASE ?= $(shell git describe --tags --abbrev=0 2>/dev/null || echo HEAD)
CLIENTS := $(patsubst %,-class "*.%",CommandLineTests ConformanceTests ForeignClientTests PythonClientTests ShopTests)
# Test the clients of RELEASE (the last tag) against this build's server. A skipped test fails, so run it as root, after
# .ci/install.
test-clients: export PATH := /opt/sched-tests/bin:$(PATH)
test-clients: build
	@rm -rf artifacts/release && git worktree prune && git worktree add --detach artifacts/release $(RELEASE)
	@$(MAKE) --directory artifacts/release BUILT= build node-client
	@cd artifacts/release && SCHED_NODE=$(CURDIR)/$(OUTPUT)/Server/release/schedd \
	  $(OUTPUT)/Integration/release/Sched.Tests.Integration $(CLIENTS) -failSkips
	@git worktree remove --force artifacts/release

# Record this version's log, protocol, .NET API, data directory and backup, with which later builds must be compatible.
record-release: export SCHED_RECORD = $(shell sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' Directory.Build.props)
record-release: build
	@$(OUTPUT)/Unit/release/Sched.Tests.Unit -class "*.FeatureLevelTests" -class "*.ProtocolTests" -class "*.PublicApiTests"
	@python3 -B tests/stored-data/recording.py $(SCHED_RECORD) bin
	@sha256sum tests/unit/engine/core/releases/$(SCHED_RECORD).* tests/stored-data/recordings/$(SCHED_RECORD).* \
	  >>tests/recordings.sha256

# Update the PublicAPI.*.txt baselines.
public-api: restore
	@for project in sdk/Sdk hosting/Hosting efcore/EntityFrameworkCore testing/Testing aspire/Aspire; do \
	  dotnet format analyzers clients/dotnet/$$project.csproj --no-restore --severity warn --diagnostics RS0016 RS0017 || exit 1; \
	done

restore: sdk
	@dotnet restore $(SOLUTION) --locked-mode --verbosity quiet

sdk:
	@command -v dotnet >/dev/null 2>&1 || { echo "The .NET SDK 10.0 is missing: there is no 'dotnet' on the PATH\
	 (get it from https://dotnet.microsoft.com/download/dotnet/10.0)." >&2; exit 1; }
	@dotnet --list-sdks | grep -q '^10\.0\.' || { echo "The .NET SDK 10.0 is missing: 'dotnet' is there, but not\
	 this version of its SDK (get it from https://dotnet.microsoft.com/download/dotnet/10.0)." >&2; exit 1; }
