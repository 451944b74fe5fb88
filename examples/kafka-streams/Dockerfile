# The example application with the JMX exporter:  docker build -t word-count:1 examples/kafka-streams
FROM maven:3.10-eclipse-temurin-25 AS build
COPY app /app
RUN mvn -q -B -f /app/pom.xml compile

FROM eclipse-temurin:25-jre
COPY --from=build /app/target /opt/word-count/
COPY word-count maven-cache.sh jmx-exporter.yaml /opt/word-count/
# RocksDB allocates outside the heap, so the heap gets less than half of the container's memory.
ENV PATH=/opt/word-count:$PATH WORD_COUNT_HOME=/opt/word-count JAVA_OPTS=-XX:MaxRAMPercentage=40
USER 65532:65532
EXPOSE 9404
ENTRYPOINT ["word-count"]
CMD ["app"]
