#!/bin/bash
# image.sh ARCH VERSION PROGRAMS PACKAGES OUTPUT: writes the container image as an OCI archive.
# PROGRAMS has the static programs, and PACKAGES has Debian's unpacked busybox-static and tini.
# build.sh calls this script, which needs neither root nor a container engine.
set -euo pipefail
arch=$1 version=$2 programs=$3 packages=$4 output=$5
work=$(mktemp -d "$output.XXXXXX")
trap 'rm -rf "$work"' EXIT
root=$work/root
id=7946  # of the user and the group
pack=(tar --sort=name --numeric-owner "--mtime=@$SOURCE_DATE_EPOCH")

mkdir -p "$root"/{dev,proc,sys,run,var/lib,etc/muster/conf.d,usr/bin,usr/share/doc/muster}
mkdir -m 1777 "$root/tmp"
ln -s usr/bin "$root/bin"
cp "$programs"/{musterd,muster} "$root/usr/bin/"
cp "$packages/usr/bin/tini-static" "$root/usr/bin/tini"
# Hooks and command checks need a shell. Debian's static shell runs the other applets without links.
cp "$(find "$packages" -path '*/bin/busybox' -type f)" "$root/usr/bin/"
for applet in sh cat env false grep ls nc sleep test true wget; do
    ln -s busybox "$root/usr/bin/$applet"
done
printf '%s\n' root:x:0:0::/:/bin/sh "muster:x:$id:$id::/var/lib/muster:/bin/sh" >"$root/etc/passwd"
printf '%s\n' root:x:0: "muster:x:$id:" >"$root/etc/group"
touch "$root/etc/muster/musterd.toml"
cp LICENSE "$root/usr/share/doc/muster/"
bash systemd/release/notices.sh static "$packages"/usr/share/doc/{busybox-static,tini} \
    >"$root/usr/share/doc/muster/THIRD-PARTY"
"${pack[@]}" --owner=0 --group=0 -C "$root" -cf "$work/layer.tar" .

# A new volume takes the owner and mode of its folder in the image.
mkdir -m 0700 "$root/var/lib/muster"
mkdir "$root/run/muster"
"${pack[@]}" "--owner=$id" "--group=$id" -C "$root" -rf "$work/layer.tar" ./var/lib/muster ./run/muster

cd "$work"
image=layout:localhost/muster:$version
created=$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)
umoci init --layout layout
umoci new --image "$image"
umoci raw add-layer --history.created "$created" --image "$image" layer.tar
umoci config --no-history --image "$image" --os linux --architecture "$arch" \
    --created "$created" \
    --config.user "$id:$id" --config.stopsignal SIGTERM \
    --config.entrypoint /usr/bin/tini --config.entrypoint -s --config.entrypoint=-- --config.entrypoint musterd \
    --config.env PATH=/usr/bin --config.env MUSTER_CONFIG=/etc/muster/musterd.toml \
    --config.env MUSTER_API=/run/muster/muster.sock --config.env MUSTER_DATA_DIR=/var/lib/muster \
    --config.volume /run/muster --config.volume /var/lib/muster \
    --config.exposedports 7946/tcp --config.exposedports 7946/udp \
    --config.label org.opencontainers.image.title=muster --config.label "org.opencontainers.image.version=$version"
umoci gc --layout layout
"${pack[@]}" --owner=0 --group=0 --mode=go+rX -C layout -cf "$output" oci-layout index.json blobs
