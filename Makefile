# Shoal. `make help` lists the targets.

# There are four builds, and none of them makes another one compile again:
#   .build/debug        the library without traits, as embedders get it: the demo, and a plain `swift run` or `swift test`
#   .build/release      everything, optimised, with the trait Tools: the agent, the benchmark and the tests
#   .build/instrument   shoal-bench with the trait Bench: only the commands that need no more than the simulator
#   .build/quick*       one test target and what it needs, compiled file by file
# Without the variable, Swift orders the traits at random, and would compile all modules again when their order changes.
SWIFT := env SWIFT_DETERMINISTIC_HASHING=1 SHOAL_ALL_TESTS=1 swift
# DEBUG_INFO=dwarf adds line numbers for debuggers and profilers, and makes the build slower.
DEBUG_INFO ?= none
# The scripts read SwiftPM's own layout of .build. Swift 6.4 has another build system by default: see `make swiftbuild`.
NATIVE := --build-system native
# .ci/cached makes .build a link into a cache, which may have been deleted since.
$(shell [ -e .build ] || rm -f .build)
# The compiled dependencies in the cache are only reused under their real path.
RELEASE := $(NATIVE) -c release --traits Tools -debug-info-format $(DEBUG_INFO) $(if $(realpath .build),--scratch-path '$(realpath .build)')
BUILD := $(SWIFT) build $(RELEASE)
DEMO_BUILD ?= swift build $(NATIVE)
# The plan that SwiftPM keeps from a build of one product has the programs of all dependencies, even protoc. A build of
# everything must not reuse it.
EVERYTHING := --disable-build-manifest-caching
# Two `swift test` cannot run at once, because both open the build database. On Linux, the tests are a program.
ifeq ($(shell uname),Linux)
TEST := env SWIFT_DETERMINISTIC_HASHING=1 NO_COLOR=1 .build/release/shoalPackageTests.xctest --testing-library swift-testing
else
TEST := $(SWIFT) test $(RELEASE) --skip-build
endif
# The tests that keep all cores busy. These run alone, because members beside them would be declared dead.
LOAD := [.]LoadTests/
# All tests at once would be a thousand nodes on a few cores, which take each other for dead.
# Swift 6.2 does not know this variable, and runs one test at a time instead.
export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH := 8
# These targets can run field tests, each of which starts many processes.
test-only field upgrade: export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH := 4
SERIAL = $(if $(findstring Swift version 6.2,$(shell swift --version 2>&1)),--no-parallel)
export SHOAL_AXE := $(CURDIR)/.build/field/axe.min.js
# The folder with published test vectors and the files of earlier releases. Without it, their tests are skipped.
export SHOAL_SAMPLES ?= $(if $(wildcard ../shared/vectors),$(realpath ../shared))
# The release whose members may be in one cluster with this one's. Its tests need Linux.
LAST_RELEASE := 1ee590fa
SOURCES := Package.swift Sources Tests bench Examples

PREFIX ?= $(if $(filter 0,$(shell id -u)),/usr/local,$(HOME)/.local)

NODES ?=
SEED ?= 7
SEEDS ?= 100
# STORIES is the former name of this variable.
LONG_SEEDS ?= $(or $(STORIES),300)
# The number of random histories of four to eight steps.
HISTORIES ?= 5000
# The first seed of a campaign: another one each time, unless it is given.
GIVEN_FIRST := $(FIRST)
ifeq ($(FIRST),)
override FIRST := $(shell date +%s)000
endif
# Arguments of your own: make bench ARGS="detect --nodes 50", make goals ARGS=--quick
ARGS ?=
# A module, or the name of a suite or test: make quick ONLY=ShoalStore, make test ONLY=StoreScenarioTests
ONLY ?=
# Some steps or jobs of .ci/steps: make check STEPS="lint field"
STEPS ?=

# Runs the list of steps that has the target's name.
RUN_STEPS = exec env TEST="$(TEST)" SERIAL=$(SERIAL) LOAD='$(LOAD)' LAST_RELEASE=$(LAST_RELEASE) SEEDS=$(SEEDS) LONG_SEEDS=$(LONG_SEEDS) \
	HISTORIES=$(HISTORIES) FIRST=$(GIVEN_FIRST) .ci/cached .ci/run-steps $@ $(STEPS)

.DEFAULT_GOAL := help
.PHONY: help demo demo-agent agent standalone install install-bench shoal-bench instrument build example quick test test-only test-build last-release field upgrade behaviour
.PHONY: allocations embedding swiftbuild openapi sim campaign scenarios histories history-search budget diagnosis ageing reference baseline planted-bugs bench bench-full goals ablation rivals format lint
.PHONY: check check-demo-build check-instrument nightly package docs clean

help: ## List the targets.
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1|\2/p' $(MAKEFILE_LIST) | while IFS='|' read -r target text; do \
		printf 'make %-11s %s\n' "$$target" "$$text"; done

demo: ## Five processes join, elect a coordinator, exchange a message and fail over. Installs what is missing.
ifdef KEEP
	$(MAKE) demo-agent
else
	@scripts/install
	@scripts/quietly "Building the library; the first time takes some minutes" $(DEMO_BUILD) --product ShoalDemo
	@.build/debug/ShoalDemo
endif

demo-agent: agent ## Five agents: join, kill, restart, leave; KEEP=1 leaves three running.
	@KEEP=$(KEEP) scripts/demo-agent .build/release/shoal

agent: ## Build the agent, .build/release/shoal. Installs what is missing.
	@scripts/install
	$(BUILD) --product shoal

standalone: agent
ifeq ($(shell uname),Linux)
	scripts/link-agent .build/release .build/shoal-standalone
else
	cp .build/release/shoal .build/shoal-standalone
endif

install: standalone ## Install the agent in ~/.local/bin, or for root in /usr/local/bin; PREFIX and DESTDIR choose another place.
	mkdir -p '$(DESTDIR)$(PREFIX)/bin'
	install -s -m 0755 .build/shoal-standalone '$(DESTDIR)$(PREFIX)/bin/shoal'
	scripts/install-help .build/shoal-standalone '$(DESTDIR)$(PREFIX)/share'

install-bench: shoal-bench ## Install the benchmark beside the agent.
ifeq ($(shell uname),Linux)
	scripts/link-agent .build/release .build/shoal-bench-standalone shoal-bench
else
	cp .build/release/shoal-bench .build/shoal-bench-standalone
endif
	mkdir -p '$(DESTDIR)$(PREFIX)/bin'
	install -s -m 0755 .build/shoal-bench-standalone '$(DESTDIR)$(PREFIX)/bin/shoal-bench'

shoal-bench: ## Build the benchmark, .build/release/shoal-bench. Installs what is missing.
	@scripts/install
	$(BUILD) --product shoal-bench

instrument: ## Build only the simulated scenarios of the benchmark, .build/instrument/release/shoal-bench. Installs what is missing.
	@scripts/install
	@mkdir -p .build/instrument
	env SWIFT_DETERMINISTIC_HASHING=1 SHOAL_INSTRUMENT=1 swift build $(NATIVE) -c release --traits Bench -debug-info-format $(DEBUG_INFO) \
		--scratch-path "$$(cd .build/instrument && pwd -P)" --product shoal-bench

build: ## Build everything. Installs what is missing.
	@scripts/install
	$(BUILD) $(EVERYTHING)

example: ## Run an example with optimisation: make example ARGS="Carts 50000"
	@scripts/install
	$(BUILD) --product $(firstword $(or $(ARGS),ShoalDemo))
	.build/release/$(or $(ARGS),ShoalDemo)

quick: ## Run the tests of ShoalCore, or of another module or suite: make quick ONLY=ShoalStore
	@scripts/install
	@.ci/quick '$(or $(ONLY),ShoalCore)'

test: ## Run all tests, with few random seeds; ONLY=NAME builds and runs only those of a module or suite. Installs what is missing.
ifneq ($(ONLY),)
	@.ci/cached $(MAKE) test-only
else
	@$(RUN_STEPS)
endif

test-only: export SHOAL_LAST_RELEASE = $(wildcard $(CURDIR)/.build/last-release/shoal)
test-only:
	@targets=$$(.ci/test-targets '$(ONLY)') && $(MAKE) test-build SHOAL_ONLY_TESTS="$$targets"
	@filter=$$(.ci/test-targets --filter '$(ONLY)'); tests=$$($(TEST) --list-tests | grep -E "$$filter"); \
	if echo "$$tests" | grep -qv '$(LOAD)'; then .ci/test $(TEST) $(SERIAL) -- --filter "$$filter" --skip '$(LOAD)' || exit; fi; \
	if echo "$$tests" | grep -q '$(LOAD)'; then .ci/test $(TEST) --no-parallel -- --filter "$$filter" --skip '^(?!.*$(LOAD))'; fi

test-build:
	@scripts/install
	@$(if $(filter SystemTests FieldTests,$(or $(SHOAL_ONLY_TESTS),FieldTests)),.ci/install-field)
	$(BUILD) $(EVERYTHING) --build-tests
	@# The plan of some tests lacks the other products, so a later build must not reuse it.
	@$(if $(SHOAL_ONLY_TESTS),rm -f .build/release.yaml)

field: test-build ## Test agents in network namespaces, with broken links and firewalls. Part of `test`.
	@.ci/test $(TEST) $(SERIAL) -- --filter '^FieldTests[.]' --skip '$(LOAD)|UpgradeTests'
	@.ci/test $(TEST) --no-parallel -- --filter '^FieldTests$(LOAD)'

last-release:
	@scripts/install
	@.ci/install-field
	@.ci/build-release $(LAST_RELEASE) .build/last-release $(RELEASE)

upgrade: last-release ## Compare the interfaces with the last release, and upgrade and downgrade five agents. Part of `test`.
	@$(MAKE) test-build
	@.ci/check-api .build/last-release/api.json
	@SHOAL_LAST_RELEASE='$(CURDIR)/.build/last-release/shoal' .ci/test $(TEST) $(SERIAL) -- --filter UpgradeTests

behaviour: ## Run the last release's own black-box tests and examples against this agent and library. Takes an hour.
	@scripts/install
	@.ci/install-field
	@.ci/check-behaviour $(LAST_RELEASE) $(RELEASE)

embedding: ## Run the example Hello in a new package that gets Shoal by a git URL and a version, without traits.
	@scripts/install
	@.ci/try-embedding

swiftbuild: ## Build and test the library, and a package that depends on it, with Swift Build, the default of Swift 6.4.
	@scripts/install
	env -u SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH swift test --build-system swiftbuild --scratch-path .build/swiftbuild
	@.ci/try-embedding swiftbuild

openapi: agent ## Check two agents against the OpenAPI description, with schemathesis.
	@.ci/check-openapi .build/release/shoal

allocations: build ## Check that a warm engine allocates nothing per packet, and measure the cost of a packet and a member.
	.build/release/AllocationProbe

sim: shoal-bench ## Run the fault scenario of one random seed: make sim SEED=7. With a cluster size and figures: make sim NODES=200 SEED=7
	.build/release/shoal-bench sim --seed $(SEED) $(if $(NODES),--nodes $(NODES))
ifdef NODES
	.build/release/shoal-bench converge --nodes $(NODES) --seed $(SEED) --runs 1
	.build/release/shoal-bench disseminate --nodes $(NODES) --seed $(SEED) --runs 1
	.build/release/shoal-bench detect --nodes $(NODES) --seed $(SEED) --runs 1
endif

campaign: ## Run every campaign with new random seeds, or with those from FIRST on: make campaign SEEDS=100 LONG_SEEDS=300
	@$(RUN_STEPS)

scenarios: shoal-bench ## Check new random scenarios: SEEDS of one minute, LONG_SEEDS with stores on disk, and LONG_SEEDS with permanent faults.
	.build/release/shoal-bench campaign --seeds $(SEEDS) --seed $(FIRST)
	.build/release/shoal-bench campaign --seeds $(LONG_SEEDS) --seed $(FIRST) --ticks 1500 --stores
	.build/release/shoal-bench campaign --seeds $(LONG_SEEDS) --seed $(FIRST) --lasting

history-search:
	@scripts/install
	$(BUILD) --product HistorySearch

histories: SEARCH = .build/release/HistorySearch
histories: history-search ## Play all histories of three steps and random longer ones; takes hours, and resumes. Or one: make histories ARGS=three/hasty/kill-a,wipe-b
ifneq ($(ARGS),)
	$(SEARCH) $(ARGS)
else
	journal=.build/histories-$$(cksum <$(SEARCH) | cut -d' ' -f1); \
	$(SEARCH) all 3 $$journal; status=$$?; \
	$(SEARCH) web 3 $$journal || status=1; \
	$(SEARCH) random $(FIRST) $(HISTORIES) $$journal && exit $$status
endif

budget: build ## Fail if a message, request or write takes 5 % more instructions than bench/results says, or a packet gets slower in large clusters. Needs an idle machine, because load changes the batches.
	@command -v valgrind >/dev/null || bash -ec 'source scripts/apt; install_packages "instructions are counted on Linux alone" valgrind'
	.build/release/shoal-bench budget --rounds 1 --hold bench/results/budget.json
	.build/release/AllocationProbe --timed

diagnosis: shoal-bench ## Grade shoal incident on new random incidents, against its goals.
	.build/release/shoal-bench diagnose --faults 1 --seed $(FIRST) --expect 'right.mean>=0.95' --expect 'healthy_blamed.mean<=0.01' --expect 'silent_differences.max<=0'
	.build/release/shoal-bench diagnose --faults 2 --seed $(FIRST) --expect 'right.mean>=0.85' --expect 'healthy_blamed.mean<=0.01' --expect 'silent_differences.max<=0'

ageing: test-build ## Check that members stop growing amid ever new names, over two days of virtual time. Takes an hour.
	SHOAL_AGEING_HOURS=24 .ci/test $(TEST) -- --filter AgeingTests

planted-bugs: ## Check that the tests find each bug of Tests/Support/PlantedBugs; ONLY=NAME selects some. Takes half an hour.
	@scripts/install
	@.ci/planted-bugs '$(ONLY)'

reference: test-build ## Write the reference of commands, settings, metrics and routes again, from the program.
	SHOAL_WRITE_REFERENCE=1 $(TEST) --filter GeneratedPageTests

baseline: test-build ## Record the protocol's behaviour again after an intended change; tests compare against this baseline.
	SHOAL_WRITE_BASELINE=1 $(TEST) --filter BaselineTests

# The small build serves a command of bench/Instrument, unless it asks for real members or an agent's file.
IS_SIMULATED = $(and $(shell grep -rlF -- 'commandName: "$(firstword $(subst ',,$(ARGS)))"' bench/Instrument),$(if $(findstring loopback,$(ARGS))$(findstring --config,$(ARGS)),,yes))

bench: ## Run a benchmark tour of a few minutes, or your own command: make bench ARGS="detect --nodes 50 --loss 0.1"
	@$(MAKE) --no-print-directory $(if $(IS_SIMULATED),instrument,shoal-bench)
	$(if $(filter tour message results,$(or $(ARGS),tour)),$(BUILD) --product shoal-bench-tls)
	.build/$(if $(IS_SIMULATED),instrument/)release/shoal-bench $(or $(ARGS),tour)

.build/rivals/workload-0.5.0: bench/Support/CallWorkload/CallWorkload.swift
	@scripts/install
	@.ci/build-workload e31c1dc5 $@ $(RELEASE)

bench-full: build standalone ## Measure all of bench/RESULTS.md, which takes hours; an interrupted run resumes: make bench-full ARGS="--only join-1000"
	@[ -x .build/rivals/memberlist ] && [ -x .build/rivals/store-load ] || $(MAKE) rivals ONLY=go
	.build/release/shoal-bench results $(ARGS)

goals: shoal-bench ## Measure every simulated goal against its bound; takes minutes: make goals ARGS=--quick
	.build/release/shoal-bench goals $(ARGS)

ablation: shoal-bench ## Measure the effect of each feature by switching it off; takes a quarter of an hour.
	.build/release/shoal-bench ablation $(ARGS)

rivals: ## Build and install the systems that Shoal is compared with, and their clients. Installs what is missing.
	@.ci/install-rivals
	.ci/build-rivals $(ONLY)

format: ## Format all sources in place.
	$(SWIFT) format format --in-place --parallel --recursive $(SOURCES)

lint: ## Fail on code that is not formatted as .swift-format says, or needs a later system than the manifest names.
	$(SWIFT) format lint --strict --parallel --recursive $(SOURCES)
	.ci/check-portability $(SOURCES)
	.ci/check-workflow
	.ci/check-test-runner
	.ci/check-cache
	.ci/check-steps
	.ci/planted-bugs --check

check check-demo-build: export DEMO_BUILD := swift build $(NATIVE) --disable-index-store -debug-info-format none
check nightly: export SHOAL_NO_SKIPS := 1
check: ## Run the CI checks, and print the time of each step: lint, demos, all tests, the simulator.
	@$(RUN_STEPS)

# Uses the core that the main build leaves idle. SwiftPM locks its folder, so this build needs a copy of the project.
check-demo-build:
	@mkdir -p .build/demo && cd .build/demo && rm -rf $(SOURCES) scripts
	@cp -Rp $(SOURCES) scripts Makefile .build/demo
	@scripts/quietly "Building the library" $(DEMO_BUILD) --package-path .build/demo --product ShoalDemo

# README's picture must come from the small build, and be the one that the whole program draws.
check-instrument:
	.build/instrument/release/shoal-bench $(PICTURE) --svg .build/instrument/small.svg
	.build/release/shoal-bench $(PICTURE) --svg .build/instrument/whole.svg >/dev/null
	cmp .build/instrument/small.svg .build/instrument/whole.svg
	! .build/instrument/release/shoal-bench detect --transport loopback
check-instrument: PICTURE = $(shell sed -n 's/^make bench ARGS="\(.*\) --svg .*/\1/p' README.md)

nightly: ## Run what is too slow for `check`, with new random seeds. Takes many hours; after an interruption or a failure, it resumes.
	@$(RUN_STEPS)

package: agent shoal-bench ## Build a Debian package, a container image and standalone binaries in .build/packages, and test them and the Kubernetes manifest.
	.ci/package .build/release
	.ci/try-packages
	.ci/try-kubernetes

docs: build ## Build the documentation site, with all pages and symbols, in .build/docs.
	.ci/docs

clean: ## Remove everything that was built, also in the cache if this checkout uses it.
	rm -rf .build/* .build
