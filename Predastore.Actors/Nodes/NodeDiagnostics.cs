namespace Predastore.Actors.Nodes;

/// <summary>The questions of <see cref="NodeDiagnostics"/>. Their messages are in <c>diagnostics.proto</c>.</summary>
public enum Diagnostic
{
    /// <summary>The response is <see cref="Nodes.RequestTotals"/>.</summary>
    RequestTotals,

    /// <summary>A <see cref="FigureQuestion"/>, with a <see cref="FigureList"/> as the response.</summary>
    Figures,

    /// <summary>The response is <see cref="SupportFiles"/>.</summary>
    Support,
}

/// <summary>Carries the questions of the history and of the support archive, which a higher layer answers. Thread-safe.</summary>
public sealed class NodeDiagnostics
{
    private const int QuestionBytesMax = 1024;

    private readonly NodePeers _peers;

    internal NodeDiagnostics(NodePeers peers) => _peers = peers;

    public void Serve(Diagnostic kind, Func<ReadOnlyMemory<byte>, CancellationToken, Task<byte[]>> answer)
        => _peers.Serve(KindOf(kind), QuestionBytesMax, (_, question, cancel) => answer(question, cancel));

    /// <summary>Asks another node, even one that counts as dead. The caller makes sure that it knows the question.</summary>
    /// <returns>Null if it does not respond in time.</returns>
    public Task<T?> AskAsync<T>(
        uint node, Diagnostic kind, byte[] question, Func<byte[], T> parse, TimeSpan timeout, CancellationToken cancel)
        where T : class
        => PeerCall.TryAsync<T>(
            async limit => parse(await _peers.SendAsync(node, KindOf(kind), question, limit).ConfigureAwait(false)),
            timeout, cancel);

    private static uint KindOf(Diagnostic kind) => kind switch
    {
        Diagnostic.RequestTotals => QuestionKinds.RequestTotals,
        Diagnostic.Figures => QuestionKinds.Figures,
        _ => QuestionKinds.Support,
    };
}
