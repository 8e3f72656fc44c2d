namespace Sched.Raft;

/// <summary>A connection on which both sides have identified themselves.</summary>
internal sealed record AuthenticatedPeer(PeerHello Hello, PeerCertificate? Certificate, FramedStream Frames);
