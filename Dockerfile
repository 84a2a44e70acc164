# One target per program:
#
#   docker build --target operator .            also: signer-sidecar, cli, softhsm
#
# `npm run release` builds and pushes these four. The fixture-* targets are stand-ins and test programs.
#
# PROGRAMS=from-source (the default) installs from the lockfile and bundles inside the build. PROGRAMS=from-context
# copies the dist/ that scripts/bundle.mjs wrote to the build context, which is much faster.
# For an npm registry that requires credentials, pass --secret id=npmrc,src=$HOME/.npmrc.
# For a registry with a private CA, pass --secret id=ca,src=ca.crt. Neither file is stored in a layer.
# Podman 4 needs an explicit --build-arg PROGRAMS=from-source.
ARG NODE_IMAGE=docker.io/library/node:24-bookworm-slim
ARG BUILD_IMAGE=docker.io/library/node:24-bookworm
ARG DEBIAN_IMAGE=docker.io/library/debian:bookworm-slim
ARG PROGRAMS=from-source

# Fails if the builder cannot run programs of the target platform.
FROM ${DEBIAN_IMAGE} AS platform-check
RUN true

FROM ${BUILD_IMAGE} AS from-source
WORKDIR /src
# Build native modules against the image's Node.js headers instead of downloading them.
ENV npm_config_nodedir=/usr/local
COPY package.json package-lock.json ./
COPY scripts/prepare.mjs scripts/
COPY common/package.json common/
COPY page/package.json page/
COPY operator/package.json operator/
COPY signer-sidecar/package.json signer-sidecar/
COPY cli/package.json cli/
COPY tools/package.json tools/
COPY e2e/package.json e2e/
RUN --mount=type=secret,id=npmrc,target=/root/.npmrc --mount=type=secret,id=ca,target=/run/ca.crt \
    --mount=type=cache,target=/root/.npm \
    export NODE_EXTRA_CA_CERTS=/run/ca.crt && npm ci --no-audit --no-fund
COPY scripts/bundle.mjs scripts/
COPY common/src common/src
COPY page/src page/src
COPY operator/src operator/src
COPY signer-sidecar/src signer-sidecar/src
COPY cli/src cli/src
COPY e2e/fixtures e2e/fixtures
RUN node scripts/bundle.mjs --if-present

FROM scratch AS from-context
COPY dist /src/dist

FROM ${PROGRAMS} AS programs

# Adds a passwd entry for each uid in common/src/base/names.ts, because some libraries look up the current user.
FROM ${NODE_IMAGE} AS node-runtime
RUN for user in operator:10000 geth:10001 tessera:10002 sidecar:10003 client:10005; do \
      name=${user%:*} id=${user#*:}; \
      echo "$name:x:$id:$id::/nonexistent:/usr/sbin/nologin" >> /etc/passwd; echo "$name:x:$id:" >> /etc/group; \
    done
# The official image's package managers are not used, and are not in the SBOM.
RUN rm -rf /usr/local/lib/node_modules /opt/yarn-* /usr/local/bin/npm /usr/local/bin/npx /usr/local/bin/corepack /usr/local/bin/yarn*
ENV NODE_ENV=production
WORKDIR /app

FROM node-runtime AS operator
LABEL org.opencontainers.image.title="quorum-operator" \
      org.opencontainers.image.description="Kubernetes operator for GoQuorum consortium networks" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=programs /src/dist/operator /app
USER 10000:10000
# By default, V8 sizes the heap by the host's memory and malloc keeps one arena per thread. The chart raises the heap
# in NODE_OPTIONS to two thirds of the pod's memory limit. V8 gets one background thread for
# garbage collection and compilation: its default of four contend for a pod's one or two cores.
ENV NODE_OPTIONS="--max-semi-space-size=8 --max-old-space-size=256 --v8-pool-size=1" MALLOC_ARENA_MAX=2
ENTRYPOINT ["/usr/local/bin/node", "/app/main.mjs"]

FROM node-runtime AS cli
LABEL org.opencontainers.image.title="kubectl-quorum" \
      org.opencontainers.image.description="Command line of the quorum operator" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=programs /src/dist/cli /app
USER 10000:10000
ENTRYPOINT ["/usr/local/bin/node", "/app/main.mjs"]

# Vendors' PKCS#11 modules are built for Debian and glibc, and link to libssl3 and libstdc++6.
FROM node-runtime AS signer-sidecar-runtime
RUN apt-get update && apt-get install -y --no-install-recommends libssl3 libstdc++6 && apt-get clean \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin

FROM signer-sidecar-runtime AS signer-sidecar
LABEL org.opencontainers.image.title="quorum-operator signer-sidecar" \
      org.opencontainers.image.description="The gateway of a GoQuorum node: TLS, tokens, scopes, and signing by an HSM" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=programs /src/dist/signer-sidecar /app
USER 10003:10003
# With the defaults, a busy gateway would exceed its pod's memory limit, and on few cores its requests would wait for
# four garbage collection threads. The HSM child process has its own limits (hsm/child.ts). With a fixed mmap threshold,
# malloc returns large buffers to the system.
ENV NODE_OPTIONS="--max-semi-space-size=8 --max-old-space-size=192 --v8-pool-size=1" MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072
ENTRYPOINT ["/usr/local/bin/node", "/app/main.mjs"]

FROM node-runtime AS fixture-quorum
LABEL org.opencontainers.image.title="Stand-in for GoQuorum (tests only)"
COPY e2e/fixtures/quorum/geth /usr/local/bin/geth
COPY --from=programs /src/dist/fixture-quorum /app
USER 10001:10001
ENTRYPOINT ["/usr/local/bin/geth"]

FROM node-runtime AS fixture-tessera
LABEL org.opencontainers.image.title="Stand-in for Tessera (tests only)"
COPY e2e/fixtures/tessera/tessera /tessera/bin/tessera
COPY e2e/fixtures/tessera/java /usr/local/bin/java
# The official image keeps its jars here. They include no Postgres driver.
RUN mkdir -p /tessera/lib
COPY --from=programs /src/dist/fixture-tessera /app
USER 10002:10002
ENTRYPOINT ["/tessera/bin/tessera"]

FROM node-runtime AS fixture-client
LABEL org.opencontainers.image.title="Client of a node's door (tests only)"
COPY --from=programs /src/dist/fixture-client /app
USER 10005:10005
ENTRYPOINT ["/usr/local/bin/node", "/app/main.mjs"]

FROM ${DEBIAN_IMAGE} AS softhsm
LABEL org.opencontainers.image.title="SoftHSM's PKCS#11 module (for Development only)"
RUN apt-get update && apt-get install -y --no-install-recommends libsofthsm2 && apt-get clean \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin \
    && test -f /usr/lib/softhsm/libsofthsm2.so
USER 10003:10003
ENTRYPOINT ["/bin/cp"]

# Stand-in for the official postgres image (Debian, up to version 17), with the properties that can break a pod: the only database
# user is postgres (999), so the uid of our pods has no passwd entry; PGDATA is a VOLUME; the default user is root. As there,
# nss_wrapper is installed. The server's packages are only unpacked, because they depend on LLVM and Perl, which double the size.
FROM ${DEBIAN_IMAGE} AS fixture-postgres
LABEL org.opencontainers.image.title="The distribution's PostgreSQL server (tests and development only)"
ENV PG_MAJOR=15 PGDATA=/var/lib/postgresql/data LANG=en_US.utf8 \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/postgresql/15/bin
RUN echo 'postgres:x:999:999::/var/lib/postgresql:/bin/bash' >> /etc/passwd && echo 'postgres:x:999:' >> /etc/group \
    && apt-get update && LANG=C.UTF-8 apt-get install -y --no-install-recommends libnss-wrapper libpq5 libreadline8 libxslt1.1 openssl tzdata \
    && cd /tmp && apt-get download postgresql-15 postgresql-client-15 \
    && for package in *.deb; do dpkg-deb --extract "$package" / || exit; done \
    && cp -r /usr/lib/locale/C.utf8 /usr/lib/locale/en_US.utf8 \
    && apt-get clean && rm -rf /tmp/*.deb /var/lib/apt/lists/* /var/cache/apt/*.bin \
         /usr/lib/postgresql/15/lib/bitcode /usr/lib/postgresql/15/lib/llvmjit* /usr/share/postgresql/15/man /usr/share/locale/* \
    && install -d -o 999 -g 999 -m 1777 /var/lib/postgresql "$PGDATA" && install -d -o 999 -g 999 -m 2775 /run/postgresql \
    && postgres --version && psql --version
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
ENTRYPOINT ["postgres"]

# The distribution's Postgres JDBC driver and cp, as spec.database.driver of a TesseraNode requires.
FROM ${DEBIAN_IMAGE} AS fixture-jdbc-driver
LABEL org.opencontainers.image.title="The distribution's JDBC driver of PostgreSQL (tests and development only)"
RUN apt-get update && apt-get install -y --no-install-recommends libpostgresql-jdbc-java && apt-get clean \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin \
    && mkdir /driver && cp --dereference /usr/share/java/postgresql.jar /driver/postgresql.jar && test -s /driver/postgresql.jar
USER 10002:10002
ENTRYPOINT ["/bin/cp"]

# The intrusion detection that scenarios run on every Kubernetes node.
FROM ${DEBIAN_IMAGE} AS fixture-aide
LABEL org.opencontainers.image.title="The distribution's AIDE, which reports changed files (tests only)"
RUN apt-get update && apt-get install -y --no-install-recommends aide && apt-get clean \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin
ENTRYPOINT ["/usr/bin/aide"]

# Wraps a Vault server that tests build from its Go modules (common/test/programs/tools.ts).
FROM node-runtime AS fixture-vault
LABEL org.opencontainers.image.title="A vault with one key in it (tests only)"
COPY vault/vault /usr/local/bin/vault
COPY --from=programs /src/dist/fixture-vault /app
USER 10005:10005
ENTRYPOINT ["/usr/local/bin/node", "/app/main.mjs"]

# Wraps a GoQuorum binary, which must be at goquorum/geth in the build context. As in the official image, the uid has no
# passwd entry.
FROM ${DEBIAN_IMAGE} AS fixture-goquorum
LABEL org.opencontainers.image.title="GoQuorum, from a binary at hand (tests only)"
COPY --chmod=0755 goquorum/geth /usr/local/bin/geth
USER 10001:10001
ENTRYPOINT ["/usr/local/bin/geth"]

# Wraps the CloudNativePG operator, which tests build from its Go modules (common/test/programs/tools.ts). It copies its
# own binary into database pods, and expects the CPU architecture in the file name.
FROM ${DEBIAN_IMAGE} AS fixture-cloudnative-pg
LABEL org.opencontainers.image.title="CloudNativePG's operator (tests only)"
COPY cloudnative-pg/manager /operator/manager
RUN chmod 0755 /operator/manager && case "$(uname -m)" in aarch64) arch=arm64 ;; *) arch=amd64 ;; esac \
    && mv /operator/manager "/operator/manager_$arch" && ln -s "operator/manager_$arch" /manager
USER 10001:10001
ENTRYPOINT ["/manager"]
