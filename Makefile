# Shoal. `make help` lists the targets.

# There are three builds, and none of them makes another one compile again:
#   .build/debug    the library without traits, as embedders get it: the demo, and a plain `swift run` of an example
#   .build/release  everything, optimised, with the trait Tools: the agent, the benchmark and the tests
#   .build/quick    one test target and what it needs, compiled file by file
# Without the variable, Swift orders the traits at random, and would compile all modules again when their order changes.
SWIFT := env SWIFT_DETERMINISTIC_HASHING=1 swift
BUILD := $(SWIFT) build -c release --traits Tools
# The plan that SwiftPM keeps from a build of one product has the programs of all dependencies, even protoc. A build of
# everything must not reuse it.
EVERYTHING := --disable-build-manifest-caching
TEST := $(SWIFT) test -c release --disable-testable-imports --traits Tools $(EVERYTHING)
# Tests on virtual time keep every thread busy for minutes. Tests with sockets and processes wait for real answers, so they run after them, and
# have a second try where an answer came too late.
VIRTUAL := '^Shoal(Core|Security|Simulator|Store)Tests\.|NodeCampaignTests/guarantees|(Bank|Raft|Swarm)CampaignTests|MergeLawTests'
# All tests at once would be a thousand nodes on a few cores, which take each other for dead.
# Swift 6.2 does not know this variable, and runs one test at a time instead.
export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH := 8
SERIAL = $(if $(findstring Swift version 6.2,$(shell swift --version 2>&1)),--no-parallel)
PACKAGE := .ci/package .build/release && .ci/try-packages
SOURCES := Package.swift Sources Tests bench Examples

NODES ?=
SEED ?= 7
SEEDS ?= 100
STORIES ?= 300
# The first seed of a campaign: another one each time, unless it is given.
ifndef FIRST
FIRST := $(shell date +%s)000
endif
# Arguments of your own: make bench ARGS="detect --nodes 50", make goals ARGS=--quick
ARGS ?=
# A module, or the name of a suite or test: make quick ONLY=ShoalStore, make test ONLY=StoreStoryTests
ONLY ?=

.DEFAULT_GOAL := help
.PHONY: help demo demo-agent agent shoal-bench build example quick test field upgrade allocations embedding sim campaign scenarios baseline
.PHONY: planted-bugs bench bench-full goals ablation rivals format lint check spare-time package docs clean

help: ## List the targets.
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1|\2/p' $(MAKEFILE_LIST) | while IFS='|' read -r target text; do \
		printf 'make %-11s %s\n' "$$target" "$$text"; done

demo: ## Five processes join, elect a coordinator, exchange a message and fail over. Installs what is missing.
ifdef KEEP
	$(MAKE) demo-agent
else
	@.ci/install
	@.ci/quietly "Building the library; the first time takes some minutes" swift build --product ShoalDemo
	@.build/debug/ShoalDemo
endif

demo-agent: agent ## Five agents: join, kill, restart, leave; KEEP=1 leaves three running.
	@KEEP=$(KEEP) .ci/demo-agent .build/release/shoal

agent: ## Build the agent, .build/release/shoal. Installs what is missing.
	@.ci/install
	$(BUILD) --product shoal

shoal-bench: ## Build the benchmark, .build/release/shoal-bench. Installs what is missing.
	@.ci/install
	$(BUILD) --product shoal-bench

build: ## Build everything. Installs what is missing.
	@.ci/install
	$(BUILD) $(EVERYTHING)

example: ## Run an example with optimisation: make example ARGS="Carts 50000"
	@.ci/install
	$(BUILD) --product $(firstword $(or $(ARGS),ShoalDemo))
	.build/release/$(or $(ARGS),ShoalDemo)

quick: ## Run the tests of ShoalCore, or of another module or suite: make quick ONLY=ShoalStore
	@.ci/install
	@.ci/quick '$(or $(ONLY),ShoalCore)'

test: build ## Run all tests except the long randomised ones; ONLY=NAME selects some. Installs what is missing.
	@.ci/install-field
ifneq ($(ONLY),)
	@.ci/test $(TEST) -- --filter '$(ONLY)'
else
	.build/release/AllocationProbe
	@.ci/test $(TEST) -- --filter $(VIRTUAL)
# A seed must repeat a run also when sets and dictionaries have a random order, as they do for users.
	@.ci/test env -u SWIFT_DETERMINISTIC_HASHING swift test -c release --traits Tools --skip-build -- --filter NodeCampaignTests/repeatable
	@.ci/test --twice $(TEST) $(SERIAL) -- --skip $(VIRTUAL) --skip NodeCampaignTests --skip FieldTests
	@.ci/test --twice $(TEST) $(SERIAL) -- --filter FieldTests
endif

test field: export SHOAL_AXE = $(CURDIR)/.build/field/axe.min.js
field: build ## Test agents in network namespaces, with broken links and firewalls. Part of `test`.
	@.ci/install-field
	@.ci/test --twice $(TEST) $(SERIAL) -- --filter FieldTests

# The release whose members may be in one cluster with this one's.
LAST_RELEASE := eeba5ad4
HAS_LAST_RELEASE = $(shell git rev-parse --quiet --verify "$(LAST_RELEASE)^{commit}" 2>/dev/null)

upgrade: export SHOAL_LAST_RELEASE = $(CURDIR)/.build/last-release/shoal
upgrade: build ## Build the last release, compare its interfaces with this one, and upgrade and downgrade five agents.
	@.ci/install-field
	@.ci/build-release $(LAST_RELEASE) .build/last-release
	@.ci/check-api .build/last-release/api.json
	@.ci/test --twice $(TEST) $(SERIAL) -- --filter UpgradeTests

embedding: ## Run README's first example in a new package that gets Shoal by a git URL and a version, without traits.
	@.ci/install
	@.ci/try-embedding

allocations: build ## Check that a warm engine allocates nothing per packet, and measure the cost of a packet and a member.
	.build/release/AllocationProbe

sim: shoal-bench ## Run the fault scenario of one random seed: make sim SEED=7. With a cluster size and figures: make sim NODES=200 SEED=7
	.build/release/shoal-bench sim --seed $(SEED) $(if $(NODES),--nodes $(NODES))
ifdef NODES
	.build/release/shoal-bench converge --nodes $(NODES) --seed $(SEED) --runs 1
	.build/release/shoal-bench disseminate --nodes $(NODES) --seed $(SEED) --runs 1
	.build/release/shoal-bench detect --nodes $(NODES) --seed $(SEED) --runs 1
endif

campaign: build ## Run the long randomised tests, with new scenarios and all random seeds of the test suite: make campaign SEEDS=100 STORIES=300
	$(MAKE) scenarios FIRST=$(FIRST)
	SHOAL_LONG_SEARCH=1 SHOAL_STORY_SEED=1-60 SHOAL_RAFT_SEEDS=1-5000 $(TEST) --filter '^ShoalSimulatorTests\.|StoreStoryTests|RaftCampaignTests'

scenarios: shoal-bench ## Check new random scenarios: SEEDS of one minute, STORIES with stores on disk, and STORIES with permanent faults.
	.build/release/shoal-bench campaign --seeds $(SEEDS) --seed $(FIRST)
	.build/release/shoal-bench campaign --seeds $(STORIES) --seed $(FIRST) --ticks 1500 --stores
	.build/release/shoal-bench campaign --seeds $(STORIES) --seed $(FIRST) --lasting

planted-bugs: ## Check that the campaigns with complete members find bugs planted in leave, recipes, an actor and each CRDT; takes minutes.
	@.ci/install
	@.ci/planted-bugs

baseline: build ## Record the protocol's behaviour again after an intended change; tests compare against this baseline.
	SHOAL_WRITE_BASELINE=1 $(TEST) --filter BaselineTests

bench: shoal-bench ## Run a benchmark tour of a few minutes, or your own command: make bench ARGS="detect --nodes 50 --loss 0.1"
	$(if $(filter tour message results,$(or $(ARGS),tour)),$(BUILD) --product shoal-bench-tls)
	.build/release/shoal-bench $(or $(ARGS),tour)

bench-full: build ## Measure all of bench/RESULTS.md, up to two hours; an interrupted run resumes: make bench-full ARGS="--only join-1000"
	@[ -x .build/rivals/memberlist ] || $(MAKE) rivals
	.build/release/shoal-bench results $(ARGS)

goals: shoal-bench ## Measure every performance goal against its target; takes minutes: make goals ARGS=--quick
	.build/release/shoal-bench goals $(ARGS)

ablation: shoal-bench ## Measure the effect of each feature by switching it off; takes minutes.
	.build/release/shoal-bench ablation $(ARGS)

rivals: ## Build the systems that Shoal is compared with: memberlist and gRPC Swift. Installs what is missing.
	@.ci/install-rivals
	.ci/build-rivals

format: ## Format all sources in place.
	$(SWIFT) format format --in-place --parallel --recursive $(SOURCES)

lint: ## Fail on code that is not formatted as .swift-format says, or needs a later system than the manifest names.
	$(SWIFT) format lint --strict --parallel --recursive $(SOURCES)
	.ci/check-portability $(SOURCES)
	.ci/check-workflow
	.ci/planted-bugs --check

# Warnings are errors here and nowhere else; the variable is the same for all steps, so that there is one build.
check: export SHOAL_WARNINGS_AS_ERRORS := 1
check: ## Run the CI checks: lint, demos, simulator, tests, embedding, the upgrade from the last release, packages.
	$(MAKE) lint
	$(MAKE) demo
	$(MAKE) build
	$(MAKE) scenarios SEEDS=30 STORIES=10 FIRST=1
	$(MAKE) sim
	$(MAKE) demo-agent
	.ci/beside '$(MAKE) spare-time' '$(MAKE) test'
	.ci/beside '$(PACKAGE)' '$(if $(HAS_LAST_RELEASE),$(MAKE) upgrade,echo "check: this clone has no commit $(LAST_RELEASE), so no update from it was tried" >&2)'

# Builds that run beside the tests, at the lowest priority: tests with sockets leave the processors idle much of the time.
spare-time:
	.ci/try-embedding
	$(if $(HAS_LAST_RELEASE),.ci/build-release $(LAST_RELEASE) .build/last-release)

package: build ## Build a Debian package, a container image and a standalone binary in .build/packages, and test them.
	$(PACKAGE)

docs: build ## Build the documentation site, with all pages and symbols, in .build/docs.
	.ci/docs

clean: ## Remove everything that was built.
	rm -rf .build
