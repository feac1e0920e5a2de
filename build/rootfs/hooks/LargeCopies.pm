# Loaded into mmdebstrap by PERL5OPT. It copies the output of tar with File::Copy, which moves 1 KiB at a time from a
# pipe unless it is given a size (mmdebstrap 1.3.5, Perl 5.36): a million system calls for one tree.
package LargeCopies;
use strict;
use File::Copy ();

# Not for the Perl of the new root.
delete @ENV{qw(PERL5LIB PERL5OPT)};

my $copy = \&File::Copy::copy;
*File::Copy::copy = sub { $copy->($_[0], $_[1], $_[2] // 1024 * 1024) };
1;
