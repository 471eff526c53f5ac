# `make up` runs Hansard, `make test` tests it. Both need a Rust toolchain and nothing else: what else is missing is installed.
#
#   make ROCKSDB=bundled up     builds RocksDB from source, where the distribution has none; `make dist` always does

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

export ROCKSDB ?= system
ENV := source scripts/env.sh
PROGRAMS := $${CARGO_TARGET_DIR:-target}/release

.PHONY: help deps deps-test deps-faults build dist up test faults nightly bench instructions properties fuzz sim seeded-bugs failpoints chaos upgrade packages lint terms gen web fmt env

help: ## What can be made
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' Makefile

deps: ## Install the system packages that the build needs and that are missing
	@scripts/deps.sh build

deps-test: ## Install what the tests need beyond that: packages as root, and tools into ~/.cache/hansard-tools; then `make test` needs neither root nor the network
	@scripts/deps.sh build test
	@scripts/tools.sh all >/dev/null

deps-faults: ## Install what `make faults` needs beyond that
	@scripts/deps.sh build test faults

build: deps ## Build the one binary, hansard
	@scripts/cargo.sh build --bin hansard

dist: export ROCKSDB = bundled
dist: deps ## Build what ships, RocksDB with it, optimised as a whole, into target/dist/hansard; takes half an hour
	@$(ENV) && cargo build --profile dist --locked -p hansard-cli

up: build ## Build, and run a cluster of 3 nodes and 2 routers under ./data until Ctrl-C
	@$(ENV) && exec "$(PROGRAMS)/hansard" dev --data ./data

test: deps-test ## Run the unit, simulation, cluster and browser tests, as any user; WITH="lint faults" adds those stages
	@$(ENV) && exec scripts/suites.py make test $(WITH)

faults: deps-faults deps-test ## Run the fault tests that CI runs, as root
	@$(ENV) && exec scripts/suites.py make faults

nightly: deps-faults deps-test ## Run a failed nightly part, or else the oldest, and record it in tests/nightly.tsv: PART=name or all, SEED=
	@$(ENV) && exec scripts/suites.py nightly '$(PART)' '$(SEED)'

bench: dist ## Measure what docs/performance.md quotes, on a quiet machine: TURNS=3, SECONDS_EACH=10, LARGE=1, BESIDE='a command that runs another system'
	@scripts/deps.sh bench
	@$(ENV) && exec scripts/bench.py "$${CARGO_TARGET_DIR:-target}/dist/hansard"

instructions: deps-test ## Count the instructions of the hot paths, and compare them with those on record: WRITE=1 takes them over
	@$(ENV) && scripts/instructions.sh $(if $(WRITE),--write)

properties: deps ## Run the property tests with other cases than every build: CASES=20000, SEED=
	@$(ENV) && CASES=$(CASES) SEED=$(SEED) scripts/properties.sh

fuzz: deps ## Feed every reader with mutated inputs: SECONDS=60, SEED=, TARGET=name; INPUT=hex or FIRST=number replay
	@$(ENV) && scripts/cargo.sh build --bin hansard-fuzz && exec "$(PROGRAMS)/hansard-fuzz" \
		$(if $(SECONDS),--seconds $(SECONDS)) $(if $(SEED),--seed $(SEED)) \
		$(if $(TARGET),--target $(TARGET)) $(if $(FIRST),--first $(FIRST)) $(if $(INPUT),--input $(INPUT))

sim: deps ## Simulate the whole stack under faults: SEEDS=50 seeds, from FIRST=0 on (FIRST=1000000000: offices); or SEED=7 replays one and prints its trace; TRACE=file keeps all of it; LIMITS=1 adds old disks and clocks far ahead, which are found out within known limits
	@$(ENV) && scripts/cargo.sh build --bin hansard-sim && $(if $(LIMITS),HANSARD_SIM_LIMITS=1) exec "$(PROGRAMS)/hansard-sim" \
		$(if $(SEED),--seed $(SEED) $(if $(TRACE),--trace $(TRACE)),--seeds $(or $(SEEDS),50) --first $(or $(FIRST),0))

seeded-bugs: deps ## Plant bugs, one after the other, and print which invariant of the simulation catches each, and by which seed
	@$(ENV) && scripts/cargo.sh build --features hansard-sim/seeded-bugs --bin hansard-sim && exec \
		"$(PROGRAMS)/hansard-sim" --bugs $(if $(SEEDS),--seeds $(SEEDS)) $(if $(FIRST),--first $(FIRST))

failpoints: deps ## Crash, fail and delay real processes at every durable step and every ack: SEED=1, ONLY= some points or scenes
	@$(ENV) && scripts/failpoints.sh

chaos: deps-faults ## Real processes under real faults, as root: MINUTES=3, SEED=, RATE=400 messages/s, DRILLS=5 kills of a leader before, ONLY= and ALLOW_SKIP= kinds; CAMPAIGN= one kind or offices, COUNT= times; HANSARD= another build, as target/dist/hansard
	@$(ENV) && scripts/cargo.sh build --bin hansard --bin hansard-chaos && \
		"$(PROGRAMS)/hansard-chaos" run --hansard "$${HANSARD:-$(PROGRAMS)/hansard}" --minutes $(or $(MINUTES),3) $(if $(DRILLS),--drills $(DRILLS))

upgrade: deps ## Upgrade a cluster of an earlier release, and go back, while people talk: RELEASED=its program, or that as .zst
	@$(ENV) && scripts/upgrade.sh $(RELEASED)

packages: $(if $(HANSARD),,dist) ## Make the Debian package and the container image, and try both on a bare Debian, as root: HANSARD=program that was built, else `make dist` is first; INSTALL=1 tries `cargo install` from git too
	@$(ENV) && scripts/deps.sh packages && INSTALL=$(INSTALL) exec scripts/packages.sh "$(or $(HANSARD),$${CARGO_TARGET_DIR:-target}/dist/hansard)" target/packages

lint: deps-test ## Check formatting, types, lints, licences, manifests and the built web client
	@$(ENV) && exec scripts/suites.py make lint

terms: deps ## Record the counts of non-standard terms after they have fallen
	@$(ENV) && scripts/cargo.sh build --bin xtask && "$(PROGRAMS)/xtask" terms

gen: deps ## Generate anew the code of the .proto files, the tables of docs/protocol-reference.md, docs/settings.md, and the Helm chart
	@$(ENV) && HANSARD_GEN=1 scripts/cargo.sh test --test generated --test protocol_doc
	@$(ENV) && HANSARD_GEN=1 scripts/cargo.sh test --bin hansard up_to_date
	@deploy/helm/render.sh

web: ## Build the web client anew into web/dist
	@web/run.sh build

fmt: ## Format
	@cargo fmt --all

env: ## Print the settings for plain cargo in a shell of your own: eval "$(make -s env)"
	@$(ENV) && scripts/print-env.sh
