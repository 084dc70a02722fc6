# SPDX-License-Identifier: LGPL-2.1-or-later
# Boot sector of the guest of requester.py. It loads a request from its first serial port, sends it to the host over the second, and
# returns the reply over the first. It halts while it waits, so that it takes no CPU time from the measured programs.
        .code16
        .equ    control, 0x3f8          # IRQ 4
        .equ    channel, 0x2f8          # IRQ 3
        .equ    interrupts, 1           # registers of a port
        .equ    modem, 4
        .equ    status, 5
        .equ    received, 0x01          # bits of the status
        .equ    ready, 0x20
        .equ    pic, 0x20
        .equ    request_size, 74
        .equ    reply_size, 5
        .equ    request, 0x8000
        .equ    reply, 0x8100

        cli
        cld
        xorw    %ax, %ax
        movw    %ax, %ds
        movw    %ax, %es
        movw    %ax, %ss
        movw    $0x7c00, %sp
        movl    $wake, 4 * (8 + 3)
        movl    $wake, 4 * (8 + 4)
        movb    $0xe7, %al              # mask all other IRQs
        outb    %al, $pic + 1
        movw    $channel, %bx
        call    enable
        movw    $control, %bx
        call    enable
        call    prompt                  # booted

serve:  movw    $request, %di
        movw    $request_size, %cx
        call    read
        call    prompt                  # loaded
        movw    $1, %cx                 # any byte starts the request
        call    read

        movw    $channel, %bx
        movw    $request, %si
        movw    $request_size, %cx
        call    write
        movw    $reply, %di
        movw    $reply_size, %cx
        call    read

        movw    $control, %bx
        movw    $reply, %si
        movw    $reply_size, %cx
        call    write
        jmp     serve

# The subroutines take the port in %bx, and a size in %cx.
enable: leaw    interrupts(%bx), %dx
        movb    $0x01, %al              # for received data
        outb    %al, %dx
        leaw    modem(%bx), %dx
        movb    $0x0b, %al              # DTR, RTS, and OUT2, which connects the IRQ
        outb    %al, %dx
        ret

idle:   sti                             # takes effect after hlt, so no interrupt is lost
        hlt
        cli
read:   leaw    status(%bx), %dx
        inb     %dx, %al
        testb   $received, %al
        jz      idle
        movw    %bx, %dx
        insb
        loop    read
        ret

prompt: movw    $dot, %si
        movw    $1, %cx
write:  leaw    status(%bx), %dx
        inb     %dx, %al
        testb   $ready, %al
        jz      write
        movw    %bx, %dx
        outsb
        loop    write
        ret

wake:   movb    $0x20, %al              # end of interrupt; %al is unused at the hlt
        outb    %al, $pic
        iret

dot:    .ascii  "."

        .org    510
        .word   0xaa55
