# A guest without an operating system, for t_vlan; Linux boots too slowly on an emulated host. Every second, it
# broadcasts its NUMBER from its NE2000 network card, and writes the numbers that it has received to its serial port,
# followed by a dot. It writes B at each boot.
    .code16
    .globl _start
    .set SERIAL, 0x3f8
    .set TICKS_PER_SECOND, 18
    .set FRAME_SIZE, 60
    .set ETHERTYPE, 0xb588 # 0x88b5, for local experiments
    .set SEND_PAGE, 0x40
    .set FIRST_PAGE, 0x47 # of the receive buffer
    .set END, 0xff
    # The card's registers. CURRENT is in bank 1.
    .set COMMAND, 0; .set START, 1; .set STOP, 2; .set BOUNDARY, 3; .set SEND_FROM, 4; .set SEND_SIZE, 5
    .set CURRENT, 7; .set ADDRESS, 8; .set COUNT, 10; .set RECEIVE_MODE, 12; .set DATA_MODE, 14; .set DATA, 16

_start:
    xor %ax, %ax
    mov %ax, %ds
    mov $'B', %al
    call print
    mov $0xb102, %ax # PCI BIOS: find the card
    mov $0x8029, %cx
    mov $0x10ec, %dx
    xor %si, %si
    int $0x1a
    mov $0xb109, %ax # read its I/O address
    mov $0x10, %di
    int $0x1a
    and $0xfffc, %cx
    mov %cx, %bp
    mov $initialize, %si
    call write_registers

send:
    mov $empty_buffer_and_begin_write, %si
    call write_registers
    mov $frame, %si
    mov $FRAME_SIZE, %cx
    lea DATA(%bp), %dx
    rep outsb
    mov $transmit, %si
    call write_registers
    sti
    mov $TICKS_PER_SECOND, %cx
1:  hlt
    loop 1b

    mov $select_bank_1, %si
    call write_registers
    lea CURRENT(%bp), %dx
    in %dx, %al
    mov %al, %bl
    movb $FIRST_PAGE, page
next_frame:
    cmp %bl, page
    jae done
    mov $begin_read, %si
    call write_registers
    incb page
    lea DATA(%bp), %dx
    in %dx, %al
    mov %al, %cl
    in %dx, %al
    mov %al, %ch
    in %dx, %al
    cmp $ETHERTYPE, %cx
    jne next_frame
    call print
    jmp next_frame
done:
    mov $'.', %al
    call print
    jmp send

print:
    mov $SERIAL, %dx
    out %al, %dx
    ret

write_registers: # from the list of registers and values at %si
    lodsb
    cmp $END, %al
    je 1f
    movzbw %al, %dx
    add %bp, %dx
    lodsb
    out %al, %dx
    jmp write_registers
1:  ret

initialize: # byte transfers; accept broadcasts
    .byte COMMAND, 0x21, DATA_MODE, 0x48, START, FIRST_PAGE - 1, STOP, 0x80, BOUNDARY, FIRST_PAGE - 1
    .byte RECEIVE_MODE, 4, END
empty_buffer_and_begin_write:
    .byte COMMAND, 0x62, CURRENT, FIRST_PAGE, COMMAND, 0x22
    .byte ADDRESS, 0, ADDRESS + 1, SEND_PAGE, COUNT, FRAME_SIZE, COUNT + 1, 0, COMMAND, 0x12, END
transmit:
    .byte SEND_FROM, SEND_PAGE, SEND_SIZE, FRAME_SIZE, SEND_SIZE + 1, 0, COMMAND, 0x26, END
select_bank_1:
    .byte COMMAND, 0x62, END
begin_read: # the EtherType and the number, after the card's header and the two addresses
    .byte COMMAND, 0x22, COUNT, 3, COUNT + 1, 0, ADDRESS, 16, ADDRESS + 1
page:
    .byte 0, COMMAND, 0x0a, END

frame:
    .byte 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x02, 0x77, 0, 0x20, 0, NUMBER
    .word ETHERTYPE
    .byte '0' + NUMBER

    .org 510
    .word 0xaa55
