# Usage: perl delay.pl MILLISECONDS DEVICE DEVICE
# Creates two TUN devices and forwards each IP packet to the other one after the delay, until standard input is closed.
# Node.js cannot create the devices, because it has no ioctl.
use strict;
use warnings;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

use constant { TUNSETIFF => 0x400454ca, IFF_TUN => 0x0001, IFF_NO_PI => 0x1000 };

my ($delay_ms, @names) = @ARGV;
my @devices = map {
    open(my $device, '+<:raw', '/dev/net/tun') or die "could not open /dev/net/tun: $!\n";
    my $request = pack('Z16 s x22', $_, IFF_TUN | IFF_NO_PI);
    ioctl($device, TUNSETIFF, $request) or die "could not create the TUN device $_: $!\n";
    $device;
} @names;
syswrite(STDOUT, "ready\n");

my $watched = '';
vec($watched, fileno($_), 1) = 1 for @devices, \*STDIN;
my @queue;
while (1) {
    while (@queue && $queue[0]{due} <= clock_gettime(CLOCK_MONOTONIC)) {
        my $packet = shift @queue;
        # A device that is down rejects the packet with EIO.
        defined syswrite($packet->{to}, $packet->{bytes}) or $!{EIO} or die "could not forward a packet: $!\n";
    }
    my $timeout = @queue ? $queue[0]{due} - clock_gettime(CLOCK_MONOTONIC) : undef;
    next if select(my $ready = $watched, undef, undef, $timeout) <= 0;
    exit if vec($ready, fileno(STDIN), 1);
    for my $from (grep { vec($ready, fileno($devices[$_]), 1) } 0, 1) {
        # The device disappears with its network namespace.
        sysread($devices[$from], my $bytes, 65536) or die "could not read from $names[$from]: $!\n";
        push @queue, { due => clock_gettime(CLOCK_MONOTONIC) + $delay_ms / 1000, to => $devices[1 - $from], bytes => $bytes };
    }
}
