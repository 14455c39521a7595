# nl for a container that is not root: scripts/bun run build --linux && docker build -t nl .
# BASE needs the GNU C library and a shell.
ARG BASE=debian:stable-slim
FROM $BASE
COPY dist/nl /usr/local/bin/nl
RUN mkdir -p /var/lib/nl /run/nl && chown 7171:7171 /var/lib/nl /run/nl
USER 7171:7171
ENV HOME=/var/lib/nl NL_DATA_DIR=/var/lib/nl/own
# Where the kernel lacks Landlock too, the container is all that confines a job.
ENV NL_PLAIN_FALLBACK=on
VOLUME /var/lib/nl
EXPOSE 7171 7181
# The base has no program that speaks HTTP, but nl contains one.
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD \
  NO_PROXY=127.0.0.1 no_proxy=127.0.0.1 BUN_BE_BUN=1 nl -e "process.exit((await fetch('http://127.0.0.1:7191/health/live')).ok ? 0 : 1)"
ENTRYPOINT ["nl"]
CMD ["agent", "--ephemeral"]
