# What overload.container.test.ts adds to compose.yml.
x-limited: &limited
  mem_limit: 512m
  cap_drop: [ALL]
  security_opt: ["no-new-privileges"]
  # A page counts toward the cgroup that read it first. So each node has its own copy of Node.js, and reads it from disk.
  volumes: [/usr/local/bin]
  entrypoint:
    - sh
    - -ec
    - sync /usr/local/bin/node; dd if=/usr/local/bin/node iflag=nocache count=0 status=none; exec tini -- quorate run --stop-postgres

services:
  n1: *limited
  n2: *limited
  n3: *limited
