# The current image with the code of the released version, whose package lacked the libraries that an image needs.
ARG CURRENT_IMAGE
FROM ${CURRENT_IMAGE}
USER root
# The released entry point was dist/main.js. The current one imports files that the release lacks.
RUN cd /usr/local/lib/node_modules/quorate && rm -r dist && printf '#!/usr/bin/env node\nimport "../dist/main.js";\n' > bin/quorate.js
COPY . /usr/local/lib/node_modules/quorate/
USER postgres
