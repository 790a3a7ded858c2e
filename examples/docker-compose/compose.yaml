# Three nats-servers with JetStream. Client ports are reachable from this machine only.
x-server: &server
  image: nats:2.15.2-alpine
  command: [-c, /etc/nats/nats.conf]
  networks: [cluster]
  configs:
    - source: nats
      target: /etc/nats/nats.conf

services:
  n1:
    <<: *server
    environment: { SERVER_NAME: n1 }
    ports: ['127.0.0.1:4221:4222', '127.0.0.1:8221:8222']
    volumes: ['n1:/data']
  n2:
    <<: *server
    environment: { SERVER_NAME: n2 }
    ports: ['127.0.0.1:4222:4222', '127.0.0.1:8222:8222']
    volumes: ['n2:/data']
  n3:
    <<: *server
    environment: { SERVER_NAME: n3 }
    ports: ['127.0.0.1:4223:4222', '127.0.0.1:8223:8222']
    volumes: ['n3:/data']

configs:
  nats:
    file: ./nats.conf

networks:
  cluster:

volumes:
  n1:
  n2:
  n3:
