# The least that a run does: load the program, start the threads, elect, judge and exit.
version: 1
name: one message
origin: { synthetic: { messages: 1 } }
