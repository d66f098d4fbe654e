using Predastore.Shards;

namespace Predastore.Http.Requests;

/// <summary>
/// Every limit of the door on what clients may hold open, send, and let it wait for. Nothing is left to the defaults of the web
/// server: they have no bound on connections and a body of 30 MB.
/// </summary>
public sealed record S3Limits
{
    /// <summary>Connections open at once. Further clients wait.</summary>
    public int ConnectionsMax { get; init; } = MachineLimits.Current.Connections;

    /// <summary>As <see cref="Idle"/>, while another client waits. Twice as long before the first request.</summary>
    public TimeSpan IdleWhenFull { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gives the memory of the requests in progress.</summary>
    public MachineLimits Machine { get; init; } = MachineLimits.Current;

    /// <summary>Time for a TLS handshake. Thousands of them at once share the CPU of both ends, so each takes as long as all.</summary>
    public TimeSpan Handshake { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Time for a request's line and headers.</summary>
    public TimeSpan Headers { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a connection may stay without a request.</summary>
    public TimeSpan Idle { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>How long a body may stay without a byte while the server waits for one.</summary>
    public TimeSpan BodyIdle { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Least bytes per second of a body, over its whole time, after <see cref="RateGrace"/>. Slow links are served.</summary>
    public double BodyBytesPerSecondMin { get; init; } = 100;

    /// <summary>Least bytes per second that a client takes of an answer.</summary>
    public double AnswerBytesPerSecondMin { get; init; } = 100;

    /// <summary>How long a request waits for a node that is not ready; a leader is elected in less.</summary>
    public TimeSpan ReadyWait { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The same for a node that was started a moment ago: shorter than clients wait for an answer.</summary>
    public TimeSpan StartWait { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The same while the only metadata replica is being rebuilt.</summary>
    public TimeSpan RebuildWait { get; init; } = Actors.Raft.Repair.RebuildProgress.WaitMax;

    /// <summary>Time in which the rates are not looked at.</summary>
    public TimeSpan RateGrace { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Bytes of one request's headers, as S3 counts them; more is answered with RequestHeaderSectionTooLarge.</summary>
    public int HeaderBytesMax { get; init; } = 8 << 10;

    /// <summary>Requests of one HTTP/2 connection at once.</summary>
    public int StreamsPerConnectionMax { get; init; } = 128;

    /// <summary>Bytes of headers that are read at all; more is a bare 431.</summary>
    internal const int HeaderBytesReadMax = 32 << 10;

    /// <summary>Headers that are read at all: user metadata may be many small ones.</summary>
    internal const int HeadersReadMax = 300;

    /// <summary>Bytes of a request line: a key, a prefix and two markers of 1,024 B each, percent-encoded, and a signature.</summary>
    internal const int RequestLineBytesMax = 16 << 10;

    /// <summary>Bytes of an answer that are buffered before the server waits.</summary>
    internal const int AnswerBufferBytes = 64 << 10;

    /// <summary>Bytes of an answer that the system holds before it may send them (tcp_notsent_lowat in Linux's ip-sysctl); what is under way to
    /// the client comes to it.</summary>
    internal const int UnsentBytesMax = 128 << 10;

    /// <summary>Bytes that an HTTP/2 client may send ahead in one request.</summary>
    internal int StreamWindowBytes => Math.Max(64 << 10, UnreadBodyBytes(Machine));

    /// <summary>
    /// The most that one request holds unread. The HTTP/2 window bounds the rate on a long link, so it grows further than the
    /// buffer of a connection: up to 4 MiB, with which the window of the whole connection still fits into 31 bits.
    /// </summary>
    internal static int UnreadBodyBytes(MachineLimits machine)
        => Math.Max(machine.BodyBufferBytes, (int)Math.Min(machine.SpareBytes >> 33, 4) << 20);

    /// <summary>Time between two looks at a node that is not ready.</summary>
    internal static readonly TimeSpan ReadyInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Bytes of one HTTP/2 frame.</summary>
    internal const int FrameBytesMax = 64 << 10;
}
