package gantry.wordcount;

import java.io.FileNotFoundException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.storage.StringConverter;

/** A distributed Kafka Connect worker at its defaults, with a sink of TASKS tasks that handles records as the rest. */
public final class ConnectWorker {
  private ConnectWorker() {}

  /** Starts a worker, and returns what stops it. The sink's group is CONSUMER_GROUP_ID, which starts with connect-. */
  static Runnable start(Map<String, String> environment, PrintStream output) {
    String name = environment.get("CONSUMER_GROUP_ID").substring("connect-".length());
    Map<String, String> worker = new HashMap<>(Map.of(
        "bootstrap.servers", environment.get("CONSUMER_BOOTSTRAP_SERVERS"),
        "group.id", name + "-workers",
        "listeners", "http://127.0.0.1:0",
        "plugin.discovery", "service_load",
        "key.converter", StringConverter.class.getName(),
        "value.converter", StringConverter.class.getName()));
    for (String store : List.of("config", "offset", "status")) {
      worker.put(store + ".storage.topic", name + "-" + store);
      worker.put(store + ".storage.replication.factor", "1");
    }
    var connect = new ConnectDistributed().startConnect(worker);
    Map<String, String> sink = Map.of(
        "name", name,
        "connector.class", Sink.class.getName(),
        "topics", environment.get("TOPICS"),
        "tasks.max", environment.get("TASKS"),
        "HANDLED", environment.get("HANDLED"),
        "RECORD_COST_MS", environment.get("RECORD_COST_MS"));
    // Only the leader accepts this, and only once.
    connect.herder().putConnectorConfig(name, sink, false, (error, created) -> { });
    output.println("state RUNNING");
    return connect::stop;
  }

  /** Gives each task the connector's settings. */
  public static final class Sink extends SinkConnector {
    private Map<String, String> settings;

    @Override
    public String version() {
      return "1";
    }

    @Override
    public void start(Map<String, String> given) {
      settings = given;
    }

    @Override
    public Class<? extends Task> taskClass() {
      return Work.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int tasks) {
      return Collections.nCopies(tasks, settings);
    }

    @Override
    public void stop() {}

    @Override
    public ConfigDef config() {
      return new ConfigDef();
    }
  }

  /** Handles each record in turn. */
  public static final class Work extends SinkTask {
    private Handler handler;

    @Override
    public String version() {
      return "1";
    }

    @Override
    public void start(Map<String, String> settings) {
      try {
        handler = new Handler(settings);
      } catch (FileNotFoundException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void put(Collection<SinkRecord> records) {
      records.forEach(record -> handler.handle(record.value()));
    }

    @Override
    public void stop() {
      if (handler != null) {
        handler.close();
      }
    }
  }
}
