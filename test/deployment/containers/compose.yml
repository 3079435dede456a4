# What the tests add to docker-compose.yml: for each node an image, the port at which their clients find it, and a configuration.
services:
  n1:
    image: "${IMAGE_N1}"
    ports: ["127.0.0.1:${PORT_N1}:5432"]
    volumes: ["${CONFIG}:/etc/quorate/quorate.yaml:ro"]
  n2:
    image: "${IMAGE_N2}"
    ports: ["127.0.0.1:${PORT_N2}:5432"]
    volumes: ["${CONFIG}:/etc/quorate/quorate.yaml:ro"]
  n3:
    image: "${IMAGE_N3}"
    ports: ["127.0.0.1:${PORT_N3}:5432"]
    volumes: ["${CONFIG}:/etc/quorate/quorate.yaml:ro"]
  certificates: { image: "${IMAGE}" }
