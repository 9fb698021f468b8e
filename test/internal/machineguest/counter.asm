# A guest in one boot sector. It keeps a counter in memory and in the second sector of its first disk, and compares the two
# before each write. It reports on the first serial port and, if it has an NE2000 card, in UDP broadcasts. See report.go.
	.code16
	.set STATE, 0x7e00		# the second sector
	.set BOOTS, STATE
	.set COUNT, STATE + 4
	.set FAULTS, STATE + 8
	.set BALLAST, STATE + 12
	.set PM, 0x600			# where SeaBIOS puts the ACPI registers
	.set BUTTON, 0x100

	cli
	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %es
	mov %ax, %ss
	mov $0x7c00, %sp
	ljmp $0, $start
start:	sti
	cld
	mov %dl, drive
	mov $PM + 2, %dx
	mov $BUTTON, %ax
	out %ax, %dx			# enable the power button

	mov $0xb102, %ax		# PCI BIOS: find the card
	mov $0x8029, %cx
	mov $0x10ec, %edx
	xor %si, %si
	int $0x1a
	jc boot
	mov $0xb109, %ax		# PCI BIOS: read its I/O address
	mov $0x10, %di
	int $0x1a
	and $0xfc, %cl
	mov %cx, card
	mov $read_prom, %si
	call command
	mov $source, %di
	mov $6, %cx
1:	insb				# the PROM has each byte of the MAC address twice
	in %dx, %al
	loop 1b

boot:	call read
	mov BALLAST, %ebx		# the emulator checks no segment limits, so real mode reaches all memory
1:	sub $0x1000, %ebx
	jb 2f
	incb 0x100000(%ebx)
	jmp 1b
2:	incl BOOTS
	mov BOOTS, %eax
	mov %eax, boots
	mov COUNT, %eax
	mov %eax, count
	call write
	mov $'B', %al
	call report

next:	call sleep
	mov $'T', %al
	call report
	mov $0x1000, %ax		# dirty 512 KiB, so that a migration over a slow link cannot converge
1:	mov %ax, %fs
	incb %fs:0
	inc %ah
	cmp $0x90, %ah
	jne 1b
	call sleep
	call read
	mov BOOTS, %eax
	cmp boots, %eax
	jne mismatch
	mov COUNT, %eax
	cmp count, %eax
	je 2f
mismatch:
	incl FAULTS
	mov $'M', %al
	call report
2:	incl count
	mov count, %eax
	mov %eax, COUNT
	call write
	mov $'W', %al
	call report
	jmp next

# read and write transfer the second sector. After an error, the guest reports it and only sleeps.
read:	mov $0x42, %ah
	jmp 1f
write:	mov $0x43, %ah
1:	mov $0, %al
	mov drive, %dl
	mov $request, %si
	int $0x13
	jc 2f
	ret
2:	mov $'E', %al
	call report
3:	call sleep
	jmp 3b

# sleep obeys the power button, or waits.
sleep:	mov $PM, %dx
	in %dx, %ax
	test $BUTTON, %ax
	jz 1f
	mov $PM + 4, %dx
	mov $0x2000, %ax
	out %ax, %dx			# power off
1:	hlt				# until the next timer tick, 55 ms
	ret

# report sends a line with the letter in al, and the two counters in memory.
report:	mov $line, %di
	stosb
	mov $boots, %si
	call hex
	call hex
	mov $line, %si
	mov $(end - line), %cx
	mov $0x3f8, %dx
	rep outsb
	cmpw $0, card
	je 1f
	mov $load_frame, %si
	call command
	mov $frame, %si
	mov $(end - frame), %cl
	rep outsb
	mov $transmit, %si

# command writes the pairs of register and value at si to the card. It leaves the data port in dx.
command:
	lodsw
	movzbw %al, %dx
	add card, %dx
	cmp $0x10, %al
	je 1f
	mov %ah, %al
	out %al, %dx
	jmp command
1:	ret

# hex writes the number at si as eight digits after di, and advances both.
hex:	inc %di
	lodsl
	mov $8, %cx
1:	rol $4, %eax
	push %ax
	and $15, %al
	cmp $10, %al
	sbb $0x69, %al
	das
	stosb
	pop %ax
	loop 1b
	ret

# Registers: 0 command, 4 first page to send, 5 length to send, 8 and 9 DMA address, 10 DMA length, 16 data.
read_prom:	.byte 8, 0, 9, 0, 10, 12, 0, 0x0a, 16
load_frame:	.byte 8, 0, 9, 0x40, 10, end - frame, 0, 0x12, 16
transmit:	.byte 4, 0x40, 5, end - frame, 0, 0x26, 16

drive:	.byte 0
card:	.word 0
boots:	.long 0
count:	.long 0
request: .word 16, 1, STATE, 0, 1, 0, 0, 0

frame:	.fill 6, 1, 0xff
source:	.fill 6, 1, 0
	.byte 8, 0
	.byte 0x45, 0, 0, 48, 0, 0, 0, 0, 64, 17, 0x6d, 0xa9	# IPv4, with its checksum
	.byte 10, 77, 2, 200, 255, 255, 255, 255
	.byte 1, ID, 0x1e, 0x61, 0, 28, 0, 0			# UDP, from port 256 + ID to port 7777
line:	.ascii "? 00000000 00000000\n"
end:
	.org 510
	.word 0xaa55
