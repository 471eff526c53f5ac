# `make up` runs Hansard, and `make test` tests it. Both need a Rust toolchain, and install the other dependencies.
#
#   make ROCKSDB=bundled up     builds RocksDB from source, for systems without a package; `make dist` always does

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

export ROCKSDB ?= system
ENV := source scripts/env.sh
PROGRAMS := $${CARGO_TARGET_DIR:-target}/local
SDKS := python typescript

.PHONY: help deps deps-test deps-faults build dist up test test-all faults nightly bench instructions properties fuzz sim seeded-bugs failpoints chaos upgrade k8s-test packages sdk-packages lint gen docs web fmt env

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { gsub(/ [|] /, sprintf("\n%22s", ""), $$2); printf "  make %-12s %s\n", $$1, $$2 }' Makefile

deps: ## Install missing build dependencies, and let plain cargo use the system's RocksDB
	@scripts/deps.sh build
	@scripts/configure_cargo.sh

deps-test: ## Install test dependencies, so that `make test-all` needs neither root nor network access
	@scripts/deps.sh build test
	@cargo fetch --locked --quiet
	@scripts/tools.sh all >/dev/null
	@for sdk in $(SDKS); do sdk/$$sdk/run.sh installed; done

deps-faults: ## Install the dependencies of the fault, chaos and Kubernetes tests
	@scripts/deps.sh build test faults

build: deps ## Build target/release/hansard for local use
	@scripts/cargo.sh build --bin hansard

dist: export ROCKSDB = bundled
dist: deps ## Build the optimised production binary, target/dist/hansard (about an hour at first)
	@$(ENV) && cargo build --profile dist --locked -p hansard-cli

up: build ## Build and run a local cluster of 3 nodes and 2 routers in ./data; Ctrl-C stops it
	@$(ENV) && exec "$${CARGO_TARGET_DIR:-target}/release/hansard" dev --data ./data

test: $(if $(WITH),deps-test) ## Run the unit tests, a few simulation seeds and basic cluster tests | WITH="lint faults" adds those stages and `make test-all`
	@scripts/deps.sh build python
	@$(ENV) && exec scripts/suites.py make test $(if $(WITH),test-all $(WITH))

test-all: deps-test ## Run `make test` and the tests with browsers, SDKs, other servers and larger clusters
	@$(ENV) && exec scripts/suites.py make test test-all

faults: deps-faults deps-test ## Run the fault and compatibility tests of CI
	@$(ENV) && exec scripts/suites.py make faults

nightly: deps-faults deps-test ## Run a failed nightly part, or else the oldest, and record the result in tests/nightly.tsv | PART=name or all, SEED=number
	@$(ENV) && REQUIRE_BROWSERS=1 exec scripts/suites.py nightly '$(PART)' '$(SEED)'

bench: dist ## Run the manual's benchmarks (needs an idle machine) | TURNS=3, SECONDS_EACH=10, LARGE=1, USERS=1, BESIDE='command that benchmarks another system'
	@scripts/deps.sh bench
	@$(ENV) && exec scripts/bench.py "$${CARGO_TARGET_DIR:-target}/dist/hansard"

instructions: deps-test ## Compare the instruction counts of the hot paths with the recorded counts | WRITE=1 records the new counts
	@$(ENV) && scripts/instructions.sh $(if $(WRITE),--write)

properties: deps ## Run the property tests with new random cases | CASES=20000, SEED=number
	@$(ENV) && CASES=$(CASES) SEED=$(SEED) scripts/properties.sh

fuzz: deps ## Fuzz the parsers with libFuzzer | SECONDS=60, SEED=number, TARGET=name or prefix; INPUT=file replays an input | LIGHT=1 builds only the import and webhook parsers
	@$(ENV) && FUZZ_SECONDS='$(SECONDS)' SEED='$(SEED)' TARGET='$(TARGET)' INPUT='$(INPUT)' LIGHT='$(LIGHT)' exec tests/fuzz/run.sh

sim: deps ## Simulate the whole stack under faults | SEEDS=50 seeds, starting at FIRST=0; FIRST=1000000000 simulates offices, FIRST=2000000000 adds shards, FIRST=4000000000 adds webhooks, and FIRST=5000000000 also drafts, link previews and statuses | FIRST=6000000000 draws the layout and the operator commands | SEED=7 replays one seed and prints its trace; TRACE=file saves the full trace | SEED=3000000000 grows to NODES=54 nodes | LIMITS=1 adds stale disks and large clock jumps, whose detection has known limits
	@$(ENV) && scripts/cargo.sh build --bin hansard-sim && $(if $(LIMITS),HANSARD_SIM_LIMITS=1) $(if $(NODES),HANSARD_SIM_NODES=$(NODES)) exec "$(PROGRAMS)/hansard-sim" \
		$(if $(SEED),--seed $(SEED) $(if $(TRACE),--trace $(TRACE)),--seeds $(or $(SEEDS),50) --first $(or $(FIRST),0))

seeded-bugs: deps ## Plant known bugs one at a time, and print the invariant and seed that catch each | ONLY=names of bugs, separated by commas
	@$(ENV) && scripts/cargo.sh build --features hansard-sim/seeded-bugs --bin hansard-sim && exec \
		"$(PROGRAMS)/hansard-sim" --bugs $(if $(ONLY),--bug $(ONLY)) $(if $(SEEDS),--seeds $(SEEDS)) $(if $(FIRST),--first $(FIRST))

failpoints: deps ## Crash, fail and delay real processes at every durable write and every ack | SEED=1, ONLY=fail points or scenarios
	@$(ENV) && scripts/failpoints.sh

chaos: deps-faults ## Run real processes under injected faults (needs root) | MINUTES=3, SEED=number, RATE=400 messages/s, DRILLS=5 leader kills before the run | ONLY=fault kinds, ALLOW_SKIP=fault kinds, CAMPAIGN=one kind or offices, COUNT=repeats | HANSARD=another binary, such as target/dist/hansard
	@$(ENV) && scripts/cargo.sh build --bin hansard --bin hansard-chaos && \
		"$(PROGRAMS)/hansard-chaos" run --hansard "$${HANSARD:-$(PROGRAMS)/hansard}" --minutes $(or $(MINUTES),3) $(if $(DRILLS),--drills $(DRILLS))

upgrade: deps ## Test a rolling upgrade and a rollback under load | RELEASED=binary of the earlier release, optionally as .zst
	@$(ENV) && scripts/upgrade.sh $(RELEASED)

k8s-test: deps-faults ## Test on a real Kubernetes cluster (needs root) | ONLY=scenarios, or shell for an empty cluster; K8S_LOGS=folder keeps the logs | K8S_KUBECONFIG=file and K8S_LOAD_IMAGE=command use your own cluster
	@$(ENV) && scripts/cargo.sh build --bin hansard --bin hansard-chaos --bin hansard-checker && \
		exec tests/kubernetes/run.sh "$(PROGRAMS)" $(ONLY)

packages: $(if $(HANSARD),,dist) ## Build and test the Debian package, the container image and the SDK packages (needs root) | HANSARD=existing binary skips `make dist`; INSTALL=1 also tests `cargo install` from git
	@$(ENV) && scripts/deps.sh packages sdk && INSTALL=$(INSTALL) exec scripts/packages.sh "$(or $(HANSARD),$${CARGO_TARGET_DIR:-target}/dist/hansard)" target/packages
	@$(ENV) && $(MAKE) --no-print-directory sdk-packages HANSARD="$(or $(HANSARD),$${CARGO_TARGET_DIR:-target}/dist/hansard)"

sdk-packages: $(if $(HANSARD),,build) ## Build the Python wheel and the npm tarball, and test both outside the checkout | HANSARD=existing binary skips `make build`
	@$(ENV) && scripts/deps.sh sdk && exec scripts/sdk_packages.sh "$(or $(HANSARD),$(PROGRAMS)/hansard)" target/packages

lint: deps-test ## Check formatting, types, lints, licences, manifests, the manual and the built web client
	@$(ENV) && exec scripts/suites.py make lint

gen: deps ## Regenerate the reference pages of the manual, the OpenAPI description and the Helm chart
	@$(ENV) && HANSARD_GEN=1 scripts/cargo.sh test --test protocol_doc
	@scripts/deps.sh sdk && scripts/openapi/generate.py
	@$(ENV) && HANSARD_GEN=1 scripts/cargo.sh test --lib --bin hansard up_to_date
	@deploy/helm/render.sh

docs: deps ## Render the manual, with the generated command reference, as a searchable site into target/docs
	@$(ENV) && reference=$$(mktemp) && trap 'rm "$$reference"' EXIT && \
		HANSARD_COMMAND_REFERENCE=$$reference scripts/cargo.sh test --bin hansard command_reference && \
		test -s "$$reference" && scripts/docs.sh "$$reference"

web: ## Rebuild the web client into web/dist
	@web/run.sh build

fmt: ## Format the Rust code
	@cargo fmt --all

env: ## Print the environment for running cargo directly: eval "$(make -s env)"
	@$(ENV) && scripts/print-env.sh
