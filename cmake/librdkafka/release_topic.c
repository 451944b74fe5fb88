// librdkafka frees a topic's partitions only with its client, and visits all of them at every wake-up of a broker's
// thread. This frees them while the connections stay. It is compiled into librdkafka, whose private headers it needs.
#include "rdkafka_int.h"
#include "rdkafka_partition.h"
#include "rdkafka_topic.h"

// Removing a partition empties its queues. They must not lead to the client's own queues then, which have other work.
static void detach_queues(rd_kafka_toppar_t* partition) {
  rd_kafka_q_fwd_set(partition->rktp_ops, NULL);
  rd_kafka_q_fwd_set(partition->rktp_fetchq, NULL);
}

// Runs on the client's main thread, which is the only one that still changes the topic's partitions.
static rd_kafka_op_res_t remove_partitions(rd_kafka_t* client, rd_kafka_q_t* queue, rd_kafka_op_t* op) {
  rd_kafka_topic_t* topic = op->rko_rktp->rktp_rkt;
  for (int i = 0; i < topic->rkt_partition_cnt; ++i) detach_queues(topic->rkt_p[i]);
  for (int i = 0; i < rd_list_cnt(&topic->rkt_desp); ++i) detach_queues(rd_list_elem(&topic->rkt_desp, i));
  detach_queues(topic->rkt_ua);
  rd_kafka_topic_partitions_remove(topic);
  return RD_KAFKA_OP_RES_HANDLED;
}

// Takes the place of rd_kafka_topic_destroy() for the only handle of a topic from which nothing is being consumed.
void gantry_release_topic(rd_kafka_topic_t* topic) {
  rd_kafka_t* client = topic->rkt_rk;
  rd_kafka_wrlock(client);
  TAILQ_REMOVE(&client->rk_topics, topic, rkt_link);
  // Its destructor removes it from the list again, which changes nothing if it is linked to itself.
  topic->rkt_link.tqe_next = topic;
  topic->rkt_link.tqe_prev = &topic->rkt_link.tqe_next;
  rd_kafka_wrunlock(client);

  rd_kafka_op_t* op = rd_kafka_op_new_cb(client, RD_KAFKA_OP_WAKEUP, remove_partitions);
  op->rko_rktp = rd_kafka_toppar_keep(topic->rkt_ua);  // That keeps the topic too.
  rd_kafka_topic_destroy(topic);
  rd_kafka_q_enq(client->rk_ops, op);
}
