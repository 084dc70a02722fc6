# SPDX-License-Identifier: LGPL-2.1-or-later
# Boot sector of a guest with an externally visible heartbeat. On every timer tick, 18 times a second, it writes to the
# second sector of its disk: an 8-byte instance ID, generated at boot, and a 4-byte counter. A guest that keeps counting
# was never killed, and one that was restored from a file continues from where it was saved.
#
# It also dirties as many 64 KiB blocks of memory as the byte before the signature specifies, to prolong a migration.
        .code16
        .equ    record, 0x8000
        .equ    ticks, 0x46c

        xorw    %ax, %ax
        movw    %ax, %ds
        movw    %ax, %ss
        movw    $0x7c00, %sp
        movb    %dl, drive
        rdtsc
        movl    %eax, record
        movl    %edx, record + 4
        movl    $0, record + 8
        sti

beat:   incl    record + 8
        movzbw  pieces, %cx
        movw    $0x1000, %bx
piece:  jcxz    write
        movw    %bx, %es
        xorw    %di, %di
page:   incl    %es:(%di)
        addw    $4096, %di
        jnz     page
        addw    $0x1000, %bx
        decw    %cx
        jmp     piece

write:  movw    $packet, %si
        movb    drive, %dl
        movw    $0x4300, %ax
        int     $0x13
        movl    ticks, %eax
wait:   hlt
        cmpl    ticks, %eax
        je      wait
        jmp     beat

drive:  .byte   0
packet: .byte   16, 0
        .word   1               # sector
        .word   record, 0
        .quad   1               # from this one on

        .org    509
pieces: .byte   0
        .word   0xaa55
