# Debian 12, as in CI, with the .NET SDK and an ordinary user who has sudo.
FROM buildpack-deps:bookworm
RUN curl --fail --silent --show-error --location https://dot.net/v1/dotnet-install.sh --output /tmp/dotnet-install.sh \
  && bash /tmp/dotnet-install.sh --channel 11.0 --install-dir /usr/share/dotnet \
  && ln -s /usr/share/dotnet/dotnet /usr/bin/dotnet \
  && apt-get update && apt-get install --yes --no-install-recommends sudo \
  && useradd --create-home --shell /bin/bash developer \
  && echo 'developer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/developer
