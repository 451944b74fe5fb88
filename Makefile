# Two commands matter: `make run` and `make test`. The others are below; `make help` lists them.
SHELL := /bin/bash
JOBS := $(shell JOBS=$(JOBS) tools/jobs)
export JOBS
# release builds from system packages, portable from environment.yml.
PRESET := $(or $(PRESET),$(shell tools/default-preset))
ifeq ($(PRESET),portable)
SETUP := true
TOOLCHAIN := tools/conda-env
WITH_PEERS := tools/conda-env --peers
else
SETUP := tools/setup
endif
PREFIX ?= /usr/local
PRESETS := release debug asan asan-ubsan tsan

.PHONY: help run run-kafka run-mesh test test-changed test-full test-unit e2e istio check-all build $(PRESETS) portable bench soak fuzz chaos sim coverage format \
        run-delay run-failover run-kafka-delay run-pop test-application test-fleet lint docs dist image quick-image deb artifacts test-artifacts install setup clean

help:  ## this list
	@sed -nE 's/^([a-z][a-z0-9 -]*):.*## (.*)/  make \1\t\2/p' $(MAKEFILE_LIST) | expand -t 20
	@echo "  make PRESET       the binary of one build preset: $(PRESETS) portable"

run: build  ## build and run the RocketMQ demo: gantry up -f examples/orders.yaml
	@exec build/$(PRESET)/gantry up -f examples/orders.yaml $(ARGS)

run-delay: build  ## build and run the demo that holds a delay target while the handler turns slow
	@GANTRY=$(CURDIR)/build/$(PRESET)/gantry exec examples/delay-target/run $(ARGS)

run-pop: build  ## build and run the demo that scales a pull consumer past its queue count
	@$(SETUP) python
	@GANTRY=$(CURDIR)/build/$(PRESET)/gantry exec $(TOOLCHAIN) examples/pull-via-pop/run $(ARGS)

run-kafka: build  ## build and run the Kafka Streams demo
	@$(SETUP) kafka
	@GANTRY=$(CURDIR)/build/$(PRESET)/gantry exec $(WITH_PEERS) examples/kafka-streams/run $(ARGS)

run-kafka-delay: build  ## build and run the Kafka Streams demo with a delay target, beside a twin with a threshold
	@$(SETUP) kafka
	@GANTRY=$(CURDIR)/build/$(PRESET)/gantry exec $(WITH_PEERS) examples/kafka-streams/run --autoscaler delay $(ARGS)

run-mesh: build  ## build and run the xDS demo: two brokers, the control plane and a proxy
	@$(SETUP) python
	@GANTRY=$(CURDIR)/build/$(PRESET)/gantry exec $(TOOLCHAIN) examples/mesh/run $(ARGS)

run-failover: build  ## build and run the failover demo: three controllers and Apache's brokers
	@$(SETUP) kafka # A JDK, Maven and Python.
	@GANTRY=$(CURDIR)/build/$(PRESET)/gantry exec $(WITH_PEERS) examples/failover/run $(ARGS)

build: $(PRESET)  ## the binary: build/release/gantry from system packages, or build/portable/gantry from conda's

$(PRESETS): setup
	@tools/build $@ gantry

portable:
	@tools/build $@ gantry

setup:
	@tools/setup run

test:  ## the quick tests: pure unit tests, and one test of each product against its real peer
	@$(SETUP) quick
	@$(WITH_PEERS) tools/test $(if $(TOOLCHAIN),--portable)

test-changed:  ## lint, and the suites of the folders changed since BASE (default: the upstream branch, or HEAD)
	@tools/setup test
	@tools/test --changed "$(or $(BASE),$(shell git merge-base HEAD '@{upstream}' 2>/dev/null || echo HEAD))"

test-full:  ## lint, all unit and integration tests, and each feature against its real peer
	@tools/setup test
	@tools/test --full

test-application: $(if $(GANTRY),,release)  ## one mixed application on Apache's brokers, under events drawn from SEED=N
	@tools/setup quick
	@APPLICATION_SEED='$(SEED)' APPLICATION_ROLES='$(ROLES)' APPLICATION_EVENTS='$(EVENTS)' \
	  APPLICATION_SCENARIO='$(SCENARIO)' APPLICATION_CONDITIONS='$(CONDITIONS)' APPLICATION_BROKER_CONF='$(BROKER_CONF)' \
	  APPLICATION_WITHOUT_GANTRY='$(WITHOUT_GANTRY)' APPLICATION_JAVA_CONTROLLER='$(JAVA_CONTROLLER)' \
	  "$$(tools/venv)/pytest" -qs --tb=short tests/application/test_application.py::test_one_seed

test-fleet: $(if $(GANTRY),,release)  ## the scaler, exporter and commands on a wide, distant cluster drawn from SEED=N
	@tools/setup unit
	@FLEET_SEED='$(SEED)' FLEET_SCENARIO='$(SCENARIO)' \
	  "$$(tools/venv)/pytest" -qs --tb=short tests/fleet/test_fleet.py::test_one_seed

test-unit:  ## only the unit tests and simulations
	@tools/setup unit
	@tools/test --only unit,asan

e2e: release  ## only the tests with a real Kubernetes and KEDA; builds those (half an hour, once) unless GANTRY_E2E_PREBUILT names an archive
	@tools/setup test
	@tests/autoscaling/peers/e2e/cluster/setup >/dev/null
	@GANTRY_E2E_BUILD=1 tools/test --only e2e,long-e2e

istio: release  ## the proxy as the gateway of a real Istio mesh; needs root and nft, and builds Kubernetes and Istio once
	@tools/setup test
	@tests/autoscaling/peers/e2e/cluster/setup >/dev/null
	@tests/autoscaling/peers/e2e/cluster/setup istio >/dev/null
	@GANTRY_E2E_BUILD=1 tools/test --only istio

check-all:  ## also the long matrices, all sanitizers, the portable release, coverage and fuzzing
	@tools/setup all
	@tools/test --all

bench: release  ## measurements beside the Java broker; results: bench/README.md
	@tools/setup test
	@bench/embedded_broker/broker
	@bench/monitoring/exporter $$([ -n "$$ROCKETMQ_EXPORTER_JAR" ] || echo --without-peers)
	@bench/autoscaling/scaler
	@bench/mesh/proxy
	@"$$(tools/venv)/python" bench/mesh/grpc_proxy
	@bench/mesh/proxy_tls
	@bench/mesh/pull_via_pop
	@bench/embedded_broker/lite_topics
	@bench/mesh/xds
	@bench/failover/controller
	@bench/autoscaling/activation || echo "no Kubernetes and KEDA here to measure activation with: see tests/autoscaling/peers/e2e/README.md"

soak: release  ## MINUTES=60 of four roles while clients and brokers come and go; fails if anything grows
	@tools/setup test
	@"$$(tools/venv)/python" bench/app/soak --minutes $(or $(MINUTES),60)

fuzz:  ## SECONDS_EACH=60 of every fuzz target under asan
	@tools/setup all
	@tests/fuzz/run $(or $(SECONDS_EACH),60)

chaos: release  ## ten minutes of faults under real controllers; SECONDS=600 SEED=a new one, which is printed
	@tools/setup test
	@tests/failover/peers/chaos/run $(or $(SECONDS),600) $(SEED)

sim:  ## SEEDS=10000 of the simulations of Raft and of the whole controller
	@tools/setup unit
	@tools/build release sim_raft sim_controller
	@JOBS=$(JOBS) tests/failover/sim/run $(or $(SEEDS),10000)

coverage:  ## line coverage of src/ by the C++ tests and some Python suites; needs make e2e once, and GANTRY_E2E_BUILD=1
	@tools/setup all
	@tools/coverage

format:  ## format new C++ and Python files in place
	@tools/setup test
	@tools/lint --fix

lint:  ## lint and type-check new files
	@tools/setup test
	@tools/test --only lint

docs:  ## the manual as a site with search: build/site
	@tools/docs

dist:  ## the tuned release for glibc 2.28 or newer: build/dist/gantry-VERSION-linux-x86_64.tar.gz
	@tools/tuning/build
	@tools/conda-env tools/dist

image: dist  ## a container image of that release, without Docker: build/image/gantry.tar, gantry:VERSION
	@tools/conda-env tools/image --binary build/dist/gantry/bin/gantry

quick-image: build  ## the same file from the binary of `make run`, without compiling again
	@$(SETUP) python
	@$(TOOLCHAIN) tools/image --binary build/$(PRESET)/gantry

deb: release  ## a Debian package with systemd units: build/deb/gantry_VERSION_amd64.deb
	@tools/setup test
	@cpack --config build/release/CPackConfig.cmake -B build/deb >build/deb.log || { cat build/deb.log; exit 1; }
	@ls build/deb/*.deb

artifacts: image deb  ## a release in build/artifacts: archive, package, image, charts, SBOM and checksums
	@tools/artifacts --image-repository "$(or $(IMAGE_REPOSITORY),gantry)"

test-artifacts:  ## the smoke and compatibility tests on the binaries in build/artifacts, and the portable tests
	@tools/setup all
	@rm -rf build/shipped && mkdir -p build/shipped/archive
	@tar -xf build/artifacts/gantry-*-linux-*.tar.gz --strip-components=1 -C build/shipped/archive
	@dpkg-deb --extract build/artifacts/gantry_*.deb build/shipped/deb
	@tools/test --only smoke,compat --binary build/shipped/archive/bin/gantry
	@tools/test --only smoke,compat --binary build/shipped/deb/usr/bin/gantry
	@tools/test --only portable

ifeq ($(PRESET),portable)
install: build
	@tools/conda-env tools/dist --build build/portable --stage build/install --no-archive
	@mkdir -p "$(DESTDIR)$(PREFIX)" && cp -R --remove-destination build/install/. "$(DESTDIR)$(PREFIX)"
else
install: build  ## install the binary, completions and man page below PREFIX=/usr/local
	@cmake --install build/$(PRESET) --component program --prefix "$(PREFIX)"
endif

clean:
	rm -rf build
