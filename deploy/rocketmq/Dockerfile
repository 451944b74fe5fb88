# Apache's release archive with Gantry's in it, for the brokers' hook and readiness check. After `make dist`:
#   docker build -f deploy/rocketmq/Dockerfile -t registry.example.com/rocketmq-with-gantry:5.5.1 build/dist
# Apache's start scripts pass -XX:-UseBiasedLocking, with which Java 25 does not start.
FROM eclipse-temurin:17-jdk AS unpack
ARG VERSION=5.5.1
ARG ARCHIVE=https://archive.apache.org/dist/rocketmq/$VERSION/rocketmq-all-$VERSION-bin-release.zip
WORKDIR /tmp/unpack
ADD $ARCHIVE release.zip
ADD $ARCHIVE.sha512 release.sha512
# The published checksum can be in upper case, and split into groups.
RUN tr -d '[:space:]' < release.sha512 | grep -qi "$(sha512sum < release.zip | cut -d ' ' -f 1)" \
    && jar -xf release.zip && mv rocketmq-*/ /opt/rocketmq && chmod -R a+rx /opt/rocketmq/bin

FROM eclipse-temurin:17-jre
COPY --from=unpack /opt/rocketmq /opt/rocketmq
COPY gantry /opt/gantry
ENV ROCKETMQ_HOME=/opt/rocketmq PATH=/opt/gantry/bin:/opt/rocketmq/bin:$PATH
# mqadmin writes its log into the user's home.
RUN groupadd --gid 3000 rocketmq && useradd --uid 3000 --gid 3000 --create-home rocketmq
USER 3000:3000
