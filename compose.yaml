# Three nodes of nl, each with a volume of its own: scripts/bun run build --linux && docker compose up -d --build
# A job: docker compose exec n1 nl run -- echo hello
x-node: &node
  build: .
  restart: unless-stopped
  entrypoint: [sh, -c]
  # On a host that still denies user namespaces, jobs are confined by Landlock, or else only by the container.
  environment: {NL_ADDR: "n1:7171,n2:7171,n3:7171", NL_ALLOW: plain, NL_PLAIN_FALLBACK: "on"}
  # Jobs run in sandboxes made of user namespaces, which Docker forbids unless it is told otherwise.
  security_opt: ["seccomp:unconfined", "apparmor:unconfined", "systempaths=unconfined"]

services:
  n1:
    <<: *node
    command:
      - |
        test -e /var/lib/nl/own || nl cluster init --dir /var/lib/nl/own --listen n1:7171 || exit
        exec nl agent --dir /var/lib/nl/own/n1
    volumes: ["n1:/var/lib/nl"]
  # Lets the two others in, once: as members they need no token, and n1 can give none without them.
  token:
    <<: *node
    restart: "no"
    command:
      - |
        test -e /run/nl/token || { nl cluster join --uses 2 -q >/run/nl/new && mv /run/nl/new /run/nl/token; }
    volumes: ["n1:/var/lib/nl", "token:/run/nl"]
    healthcheck: {disable: true}
    depends_on:
      n1: {condition: service_healthy}
  n2:
    <<: *node
    command:
      - exec nl agent --join "$$(cat /run/nl/token)" --addr n1:7181 --dir /var/lib/nl/n2 --listen n2:7171
    volumes: ["n2:/var/lib/nl", "token:/run/nl:ro"]
    depends_on:
      token: {condition: service_completed_successfully}
  n3:
    <<: *node
    command:
      - exec nl agent --join "$$(cat /run/nl/token)" --addr n1:7181 --dir /var/lib/nl/n3 --listen n3:7171
    volumes: ["n3:/var/lib/nl", "token:/run/nl:ro"]
    depends_on:
      token: {condition: service_completed_successfully}

volumes: {n1: , n2: , n3: , token: }
