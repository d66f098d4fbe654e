namespace Predastore.Http.Admin;

/// <summary>What an action does to the cluster. It decides what is audited, and when a client may ask a second node.</summary>
public enum AdminEffect
{
    /// <summary>It changes nothing.</summary>
    Reads,

    /// <summary>It changes nothing, but it takes everything out of the cluster, so the audit log names it.</summary>
    Exports,

    /// <summary>It may change something. A client asks a second node only if the first one has certainly done nothing.</summary>
    Changes,

    /// <summary>It may change something, and leaves alone what is done. So a client repeats it if the answer is lost.</summary>
    Converges,
}
