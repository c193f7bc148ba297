# What the checks on x86-64 share: they fill $work/disk, whose /etc/then is the first program, and call boot.
check=${0##*/}
drover=$(realpath "${1:?usage: tests/machine/$check PATH/TO/drover}")
here=$(cd "$(dirname "$0")" && pwd)
busybox=$(command -v busybox || true)
packages=${DROVER_KERNEL_PACKAGE:-/}
kernel=$(find "${packages%/}/boot" -maxdepth 1 -name 'vmlinuz-*' 2>/dev/null | sort -V | tail -n 1)
require() { "$here/../../.ci/require" "$check" "$@"; }
for need in qemu-system-x86_64 mkfs.ext4 busybox; do require "$need" || exit 0; done
require "a kernel in ${packages%/}/boot" test -n "$kernel" || exit 0
modules=${packages%/}/lib/modules/${kernel#*/vmlinuz-}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# What the kernel needs to find the disk and to layer directories.
fill_memory() {
    local root=$work/first module
    mkdir -p "$root"/{bin,disk,dev,lib}
    cp "$busybox" "$root/bin/busybox"
    for module in virtio virtio_ring virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk overlay; do
        # Some are part of the kernel in other builds.
        find "$modules" -name "$module.ko*" -exec cp {} "$root/lib/" \;
    done
    install -m 755 "$here/first" "$root/init"
    (cd "$root" && find . | "$busybox" cpio -o -H newc 2>/dev/null) >"$work/memory"
}

boot() {
    fill_memory
    echo "$check: ${kernel##*/} boots"
    # With a thread for each emulated processor, the guest's kernel has locked up on both.
    local accelerators=(-accel "tcg,thread=single")
    if [ "${DROVER_ACCEL:-kvm}" != tcg ]; then accelerators=(-accel "${DROVER_ACCEL:-kvm}" "${accelerators[@]}"); fi
    timeout 1200 qemu-system-x86_64 -m "${memory_mb:-1024}" -smp 2 -nodefaults -nographic -serial stdio "${accelerators[@]}" \
        -kernel "$kernel" -initrd "$work/memory" -append "console=ttyS0 quiet panic=-1" \
        -drive "file=$work/disk,if=virtio,format=raw" </dev/null | tee "$work/log" | grep --line-buffered -e "^$check" -e "Kernel panic" || true
    if ! grep -q "^$check: ok" "$work/log"; then
        tail -n 60 "$work/log" >&2
        exit 1
    fi
}
