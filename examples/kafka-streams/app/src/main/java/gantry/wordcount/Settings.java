package gantry.wordcount;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/** The settings of all commands, read from environment variables. */
record Settings(Map<String, String> environment) {
  private static final String STREAMS_PREFIX = "STREAMS_";

  String inputTopic() {
    return environment.getOrDefault("INPUT_TOPIC", "words");
  }

  String outputTopic() {
    return environment.getOrDefault("OUTPUT_TOPIC", "word-counts");
  }

  Optional<String> sideTopic() {
    return Optional.ofNullable(environment.get("SIDE_TOPIC"));
  }

  Optional<String> tableTopic() {
    return Optional.ofNullable(environment.get("TABLE_TOPIC"));
  }

  long recordCostMs() {
    String value = environment.getOrDefault("RECORD_COST_MS", "10");
    if (!value.matches("\\d{1,5}")) {
      throw new IllegalArgumentException("RECORD_COST_MS must be 0 to 99999, not '" + value + "'");
    }
    return Long.parseLong(value);
  }

  boolean stateful() {
    return enabled("STATEFUL", "true");
  }

  boolean splitValues() {
    return enabled("SPLIT_VALUES", "false");
  }

  boolean leaveGroupOnClose() {
    return enabled("LEAVE_GROUP_ON_CLOSE", "true");
  }

  /** Returns the properties that every Kafka client needs. */
  Properties client() {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", environment.getOrDefault("KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:9092"));
    return properties;
  }

  /** Returns the Streams configuration. STREAMS_COMMIT_INTERVAL_MS sets commit.interval.ms, and so on. */
  Properties streams() {
    Properties properties = client();
    properties.put("application.id", "word-count");
    environment.forEach((name, value) -> {
      if (name.startsWith(STREAMS_PREFIX)) {
        properties.put(name.substring(STREAMS_PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '.'), value);
      }
    });
    return properties;
  }

  private boolean enabled(String name, String otherwise) {
    String value = environment.getOrDefault(name, otherwise);
    if (!value.matches("true|false")) {
      throw new IllegalArgumentException(name + " must be true or false, not '" + value + "'");
    }
    return Boolean.parseBoolean(value);
  }
}
