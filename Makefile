# Entry points for developers. Each target calls npm scripts or programs in tools/, and has no logic of its own.
SHELL := /bin/bash
.DEFAULT_GOAL := build
.NOTPARALLEL:

# The version of the program and of its images. package.json is the one place that states it.
VERSION ?= v$(shell sed -n 's/^  "version": "\(.*\)",$$/\1/p' package.json)
# The manual's VERSION has no "v", and may be exported.
ifeq ($(origin VERSION),environment)
VERSION := v$(VERSION:v%=%)
endif
# The architecture of build and push: amd64, arm, arm64, ppc64le or s390x.
ARCH ?= amd64
export VERSION

# Where vitest writes its reports, which .ci/run summarizes.
RESULTS := test-logs/results
# The Helm, kustomize and sops of the images come first, once they are built. tools/programs links the other programs.
# With an empty SHIPPED, the tests use only those, as on a new machine.
SHIPPED := $(shell tools/shipped-programs --where)
export PATH := $(SHIPPED:%=%:)$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/keelson/programs/bin:$(PATH)
REPORTERS = --reporter=default --reporter=json --outputFile=$(RESULTS)/$(1).json

.PHONY: help demo demo-real test test-all test-faults test-node24 test-conformance test-crashes test-model test-skew test-soak test-images test-browser bench fuzz check control-plane control-plane-build build-program

.PHONY: build push push-all release push-release publish print-version image-tools-where-possible
build: build-program image-tools-where-possible ## the images for ARCH (amd64), as OCI layouts in build/images
	image/build $(ARCH)

push: build ## build the image for ARCH and push it to REGISTRY
	image/push "$(REGISTRY)" $(ARCH)

push-all: build-program image-tools-where-possible ## push the images for all five architectures, and their indexes, unsigned
	image/all "$(REGISTRY)"

release: build-program image-tools-where-possible ## the release files, in build/release: images, executables, packages, checksums
	tools/release

push-release: ## push the output of `make release` to REGISTRY and sign it: images, charts, executables, checksums, SBOMs
	@for name in cosign helm oras; do tools/programs $$name >/dev/null || exit; done
	tools/push-release "$$REGISTRY"

publish: ## set VERSION, run all tests, commit and tag; with REGISTRY, also make the release and push it
	tools/publish "$(if $(findstring command,$(origin VERSION)),$(VERSION))" "$(REGISTRY)"

print-version: ## the version of the images
	@echo $(VERSION)

# Without root or Debian (exit code 3) the scripts print what is missing.
image-tools-where-possible:
	@tools/image-tools || [ $$? -eq 3 ]

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "make %-20s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: dist/keelson.js ## a tour of the daemon on the built-in API server: drift, a broken file, prune
	@bin/keelson demo

demo-real: build-program control-plane-build ## the tour on a real control plane, with kubectl
	tools/demo

# Each check uses only one core, so run the checks in parallel with the tests. Print the checks' output last.
test: build-program ## lint, types, unit tests, and end-to-end tests on the embedded API server
	@mkdir -p $(RESULTS)
	@$(MAKE) --keep-going check-format check-types check-layers check-words check-dead-code >$(RESULTS)/checks.log 2>&1 & \
	code=0; $(MAKE) --old-file=build-program tests || code=$$?; wait $$! || code=$$?; cat $(RESULTS)/checks.log; exit $$code

# All suites share one vitest run. Separate runs would each leave cores idle while their last files finish.
test-all: build-program test-setup ## the suites on real control planes, in their short form; needs Go
	@mkdir -p $(RESULTS)
	npm run test:all -- $(call REPORTERS,test-all)

.PHONY: test-changed
test-changed: build-program test-setup ## only those tests of `test` and `test-all` that the changes since main (or SINCE) can affect
	tools/test-changed $(SINCE)

.PHONY: test-nightly test-setup test-contracts test-cluster test-programs check-workflows
test-nightly: ## every suite at full size and with a random seed (or SEED), and 300 (or HISTORIES) simulated histories
	tools/test-nightly $(SEED)

# Build and install the programs that test-all needs.
test-setup: control-plane-where-possible test-programs image-tools-where-possible monitoring-tools-where-possible chromium-where-possible

# actionlint on .github/workflows and examples/github.
check-workflows: test-programs
	@if command -v actionlint >/dev/null; then actionlint && actionlint examples/github/*.yaml; else echo "skipped: actionlint is not installed"; [ "$$CI" != true ]; fi

# The behavior of kube-addon-manager and of the SR-IOV Network Operator.
test-contracts: build-program control-plane-where-possible
	@mkdir -p $(RESULTS)
	node tools/run-suite.mjs test/contracts/ $(call REPORTERS,contracts)

# The suites that need only Go and a control plane.
test-cluster: build-program control-plane-where-possible test-programs
	@mkdir -p $(RESULTS)
	npm run test:cluster -- $(call REPORTERS,cluster)

# Outside CI these programs are optional: if one cannot be installed, the tests that need it are skipped.
test-programs: shipped-programs-where-possible package-programs
	@for name in actionlint age cosign cosign2 crane flux gitea oldest-node oras sops; do \
	  tools/programs $$name >/dev/null || [ $$? -eq 3 ] || [ "$$CI" != true ] || exit; \
	done
	@tools/debian-packages "Git over SSH" ssh=openssh-client /usr/sbin/sshd=openssh-server || [ $$? -eq 3 ] || [ "$$CI" != true ]

# `make test` does not wait for this build. Without Go (exit code 3) the older programs of tools/programs are used, except in CI.
.PHONY: shipped-programs-where-possible
shipped-programs-where-possible:
	@tools/shipped-programs || { [ $$? -eq 3 ] && [ "$$CI" != true ]; }

.PHONY: package-programs
package-programs:
	@tools/programs helm >/dev/null || [ $$? -eq 3 ] || [ "$$CI" != true ]
	@tools/programs kustomize >/dev/null || [ $$? -eq 3 ] || [ "$$CI" != true ]
	@tools/debian-packages "shell completion and guides" zsh=zsh fish=fish jq=jq || [ $$? -eq 3 ] || [ "$$CI" != true ]

bench: build-program control-plane-build test-programs ## regenerate bench/RESULTS.md on the shipped Node.js, or only PARTS of it; each takes at most 40 minutes
	tools/shipped-node bench/main.ts $(if $(PARTS),--only $(PARTS))

# A million mutated manifests, or INPUTS of them: none may throw or take longer than a second.
fuzz: build-program
	node tools/fuzz-reader.mjs $(or $(INPUTS),1000000) $(SEED)

check: node_modules/.package-lock.json ## format, lint, types, layers, wording, dead code, unit tests
	npm run check

control-plane: node_modules/.package-lock.json control-plane-build ## a control plane for trying things, until Ctrl-C
	@tools/control-plane/start

control-plane-build: ## build the control plane of the tests (6 to 8 minutes, once for a machine)
	@tools/control-plane/build

build-program: node_modules/.package-lock.json ## the bundle that bin/keelson runs
	npm run build

# The contracts and the faults, with the program on the Node.js of the arm, ppc64le and s390x images.
test-node24: test-programs build-program control-plane-where-possible
	@mkdir -p $(RESULTS)
	node=$$(tools/programs oldest-node) && KEELSON_NODE=$$node \
	  node tools/run-suite.mjs test/contracts/ test/faults/ $(call REPORTERS,node24)

# Daemons beside broken API servers, networks, clocks and disks.
test-faults: build-program control-plane-where-possible
	@mkdir -p $(RESULTS)
	npm run test:faults -- $(call REPORTERS,faults)

# SIGKILL between apply, journal and revision.
test-crashes: build-program control-plane-where-possible
	@mkdir -p $(RESULTS)
	node tools/run-suite.mjs test/faults/history $(call REPORTERS,crashes)

# COUNT random sequences of changes to files, cluster and daemon, from SEED, checked against a model.
test-model: test-programs build-program control-plane-where-possible
	@mkdir -p $(RESULTS)
	KEELSON_NIGHTLY=1 KEELSON_MODEL_SEQUENCES=$(or $(COUNT),120) KEELSON_SEED=$(SEED) npm run test:model -- $(call REPORTERS,model)

.PHONY: test-simulation
test-simulation: node_modules/.package-lock.json ## COUNT random histories from SEED on a virtual clock and all cores (or JOBS), checked against the six laws
	tools/simulate --jobs $(or $(JOBS),$$(getconf _NPROCESSORS_ONLN)) --count $(or $(COUNT),100) $(if $(SEED),--seed $(SEED))

.PHONY: test-sweep
# Fail each request and child process of the scenarios in turn, on all cores (or JOBS).
test-sweep: node_modules/.package-lock.json
	tools/sweep --jobs $(or $(JOBS),$$(getconf _NPROCESSORS_ONLN)) $(if $(SEED),--seed $(SEED))

# 30 minutes (or MINUTES) of churn and faults: must end in sync, with flat memory.
test-soak: build-program control-plane-where-possible
	KEELSON_SOAK_MINUTES=$(or $(MINUTES),30) npm run test:soak

# Without Go or micromamba (exit code 3) the suite is skipped.
# The add-on manager on the oldest supported Kubernetes version.
test-skew: build-program control-plane-where-possible test-programs
	@mkdir -p $(RESULTS)
	@code=0; assets=$$(tools/programs oldest-kubernetes) || code=$$?; \
	case $$code in \
	  0) KEELSON_NIGHTLY=1 KUBEBUILDER_ASSETS=$$assets npm run test:skew -- $(call REPORTERS,skew) ;; \
	  3) echo "test-skew needs micromamba and Go" ;; \
	  *) exit $$code ;; \
	esac

# The built-in API server against the real one.
test-conformance: build-program control-plane-where-possible
	@mkdir -p $(RESULTS)
	npm run test:conformance -- $(call REPORTERS,conformance)

# Build a release for ARCH (amd64), publish it on loopback, pull and run it.
test-images: build-program control-plane-where-possible test-programs image-tools-where-possible
	@mkdir -p $(RESULTS)
	KEELSON_NIGHTLY=1 KEELSON_ARCHITECTURES=$(ARCH) npm run test:images -- $(call REPORTERS,images)

# promtool on the alert rules, a real Prometheus on a daemon.
test-monitoring: control-plane-where-possible monitoring-tools-where-possible
	@mkdir -p $(RESULTS)
	npm run test:monitoring -- $(call REPORTERS,monitoring)

# Without root or Debian (exit code 3) the suite says that it is skipped.
.PHONY: test-monitoring monitoring-tools-where-possible
monitoring-tools-where-possible:
	@tools/debian-packages monitoring promtool=prometheus prometheus=prometheus || [ $$? -eq 3 ]

# Without root, Go or cgroups (exit code 3) the suites say that they are skipped.
.PHONY: test-node node-where-possible
node-where-possible: build-program
	@tools/node/build || [ $$? -eq 3 ]
	@tools/node/build --kubeadm || [ $$? -eq 3 ]

test-node: control-plane-where-possible node-where-possible test-programs ## Keelson and its add-ons as real Pods, on a kubelet of their own
	@mkdir -p $(RESULTS)
	npm run test:node -- $(call REPORTERS,node)

.PHONY: test-nodes
# Failover between three control-plane nodes, four minutes.
test-nodes: control-plane-where-possible node-where-possible
	npm run test:nodes

# Without Go, micromamba or a network namespace (exit code 3) the suite is skipped, and fails where CI is true.
.PHONY: test-peers
# Keelson beside the real Flux, Argo CD and other controllers; builds Flux once, in 15 minutes.
test-peers: build-program control-plane-where-possible test-programs
	@mkdir -p $(RESULTS)
	@tools/debian-packages "network namespaces" ip=iproute2 || [ $$? -eq 3 ]
	@code=0; { tools/peers/isolated true && tools/peers/programs argo && tools/peers/programs rotator && tools/peers/programs flux; } >/dev/null || code=$$?; \
	case $$code in \
	  0) KEELSON_NIGHTLY=1 tools/peers/isolated node tools/run-suite.mjs test/peers/ $(call REPORTERS,peers) ;; \
	  3) echo "skipped: test-peers"; [ "$$CI" != true ] ;; \
	  *) exit $$code ;; \
	esac

# The dashboard in Chromium, on a real control plane.
test-browser: build-program control-plane-where-possible chromium-where-possible
	@mkdir -p $(RESULTS)
	KEELSON_NIGHTLY=1 npm run test:browser -- $(call REPORTERS,browser)

# Without root or Debian (exit code 3) the suite says that it is skipped.
.PHONY: chromium-where-possible
chromium-where-possible:
	@tools/debian-packages browser chromium=chromium || [ $$? -eq 3 ]

# Rebuilds only if a source file has changed.
dist/keelson.js: node_modules/.package-lock.json tools/build.mjs package.json $(shell find src ui -name '*.ts' -o -name '*.tsx' -o -name '*.css' -o -name '*.html' -o -name '*.json')
	npm run build

# npm writes this file last, so it tells how old the installation is.
node_modules/.package-lock.json: package-lock.json
	npm ci
	@touch $@

# Without Go (exit code 3) the suites that need a control plane say that they are skipped, and fail where CI is true.
.PHONY: control-plane-where-possible
control-plane-where-possible:
	@tools/control-plane/build || [ $$? -eq 3 ]

# One target for each part of `npm run check`, so that `make -k` reports every failure. The target `tests` runs the unit
# tests.
.PHONY: check-format check-types check-layers check-words check-dead-code tests
check-format: node_modules/.package-lock.json
	npm run format
check-types: node_modules/.package-lock.json
	npm run types
check-layers: node_modules/.package-lock.json
	npm run layers
check-words:
	npm run words
check-dead-code: node_modules/.package-lock.json
	npm run dead-code
tests: build-program package-programs
	@mkdir -p $(RESULTS)
	npm run test -- $(call REPORTERS,test)
