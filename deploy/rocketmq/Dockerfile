# Apache's image with Gantry's archive in it, for the brokers' hook and readiness check. After `make dist`:
#   docker build -f deploy/rocketmq/Dockerfile -t registry.example.com/rocketmq-with-gantry:5.5.1 build/dist
FROM apache/rocketmq:5.5.1
COPY gantry /opt/gantry
ENV PATH=/opt/gantry/bin:$PATH
