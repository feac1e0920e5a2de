#!/usr/bin/env bash
# QEMU 7.2 without KVM: after CMPXCHG16B the flags can hold an operand of an earlier instruction.
#
# Guess:  the instruction changes the zero flag only.
# Seen:   it does so unless the flags were loaded just before, as at the return from an interrupt. Linux 6.12 then
#         panics now and then in kmem_cache_alloc, with the low half of a pointer in EFLAGS.
# Ours:   emulated machines lack the instruction (qemu/argv.ts).
#
# Needs gcc and qemu-user, which translates as qemu-system does. Fails when the behaviour is another one.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
gcc -mno-red-zone -static -x c -o "$work/flags" - <<'END'
#include <stdio.h>
int main(void) {
  static __int128 cell;
  unsigned long flags;
  asm volatile("pushf; popf; mov $0x12340000, %%r8; add %%r8, %%r9; cmpxchg16b %1; pushf; pop %0"
               : "=r"(flags), "+m"(cell) : : "r8", "r9", "rax", "rdx", "cc");
  printf("%lx\n", flags >> 16);
}
END
[ "$("$work/flags")" = 0 ]
[ "$(qemu-x86_64 "$work/flags")" = 1234 ]
