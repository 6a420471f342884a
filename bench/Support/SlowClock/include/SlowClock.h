/// From now on, the monotonic clocks and timers of this process run `factor` times slower. Does nothing without glibc.
///
/// Valgrind runs code a hundred or more times slower. Without this, timers would take a share of the counted instructions that
/// depends on the machine.
void slow_clock_start(int factor);
