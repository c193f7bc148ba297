# What `deb` and `rpm` share. Their arguments are a directory from `tree`, the version, the architecture in their own
# words, and the directory for the package.
# shellcheck disable=SC2034
tree=$1 version=$2 architecture=$3 out=$4
# Package managers sort 1.0.0~rc.1 before 1.0.0, and 1.0.0-rc.1 after it.
sortable_version=${version//-/\~}
maintainer='The Drover authors'
# The packages' own changelogs have one entry, which points to the real one.
change='The changes are in /usr/share/doc/drover/CHANGELOG.md.'
packaged_at() { LC_ALL=C date --utc --date "@${SOURCE_DATE_EPOCH:-$(date +%s)}" "$1"; }
summary="cluster scheduler that speaks Nomad's API"
description='Drover runs containers, processes, Java programs and virtual machines on a
cluster. This package has the agent, the command line and a systemd unit.'

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# A package has the tarball's files under /usr, and its configuration.
files=$work/files
mkdir "$files"
cp -r "$tree" "$files/usr"
sed -i 's|/usr/local/bin/|/usr/bin/|' "$files/usr/lib/systemd/system/drover.service"
install -D -m 644 deploy/agent.hcl "$files/etc/drover/agent.hcl"
install -D -m 644 deploy/packaging/needrestart.conf "$files/etc/needrestart/conf.d/drover.conf"

# The program names the versions of glibc whose symbols it uses. A static one names none.
glibc=$({ grep -a -o 'GLIBC_2\.[0-9]*' "$tree/bin/drover" || true; } | sort -V | tail -n 1)
glibc=${glibc#GLIBC_}
# gcc links the unwinder dynamically, and zig statically.
needs_libgcc() { grep -a -q 'libgcc_s\.so' "$tree/bin/drover"; }
