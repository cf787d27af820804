//! The released API of `sources` that the program does not use.
