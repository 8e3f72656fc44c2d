"""The worker. Polls, heartbeats and acks run on the I/O thread; handlers run in threads or on one event loop."""
