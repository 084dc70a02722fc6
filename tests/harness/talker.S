# SPDX-License-Identifier: LGPL-2.1-or-later
# Boot sector of a guest that queries the status of "victim" on its first two serial ports on every timer tick.
        .code16
        .equ    ticks, 0x46c
        .equ    status, 5               # register of a port
        .equ    ready, 0x20

        xorw    %ax, %ax
        movw    %ax, %ds
        movw    %ax, %ss
        movw    $0x7c00, %sp
        sti

speak:  movw    $0x3f8, %dx
        call    ask
        movw    $0x2f8, %dx
        call    ask
        movl    ticks, %eax
wait:   hlt
        cmpl    ticks, %eax
        je      wait
        jmp     speak

ask:    movw    $frame, %si
        movw    $(end - frame), %cx
next:   addw    $status, %dx
full:   inb     %dx, %al
        testb   $ready, %al
        jz      full
        subw    $status, %dx
        lodsb
        outb    %al, %dx
        loop    next
        ret

frame:  .ascii  "abba"
        .byte   4, 0                    # status
name:   .ascii  "victim"
        .org    name + 64
        .ascii  "last"
end:

        .org    510
        .word   0xaa55
