using Predastore.Shards.Protocol;

namespace Predastore.Actors.Objects;

/// <summary>
/// Reads the next pieces of a download while the current one is sent. Only one read runs at a time, as shard streams require.
/// Without a spare core it reads each piece just before it is sent, so that the bytes stay in the CPU cache; peers and disks
/// still read ahead. One spare core reads the next piece. More of them also decrypt a piece each, which costs a copy.
/// </summary>
internal sealed class PiecePrefetcher(ReadContext context, PieceList pieces)
{
    private const int AheadMax = 4;

    private readonly Queue<(Task<IPiece?> Piece, IDisposable Permit)> _ahead = new();
    private Task _lastRead = Task.CompletedTask;

    /// <summary>Waits for the read of a piece that is no longer needed, and frees the piece.</summary>
    public static async Task DropAsync<TPiece>(Task<TPiece> unused)
        where TPiece : IPiece?
    {
        await ((Task)unused).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (unused.IsCompletedSuccessfully)
            unused.Result?.Dispose();
    }

    /// <summary>Writes pieces until the end, or until the client is slow. No read uses the list afterwards.</summary>
    public async Task CopyAsync(PacedOutput output, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        context.Cores.Enter();
        try
        {
            while (await NextAsync(ending.Token).ConfigureAwait(false) is { } piece)
            {
                ReadAhead(ending.Token);
                if (!await output.WriteAsync(piece).ConfigureAwait(false))
                    return;
            }
        }
        finally
        {
            context.Cores.Leave();

            // CancelAsync would change the thread.
            ending.Cancel();
            foreach ((Task<IPiece?> unused, IDisposable permit) in _ahead)
            {
                using (permit)
                    await DropAsync(unused).ConfigureAwait(false);
            }
        }
    }

    private static async Task<IPiece?> DecodeAsync(Task<IPiece?> read)
    {
        IPiece? piece = await read.ConfigureAwait(false);

        // Leave this thread to the next read.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            piece?.Decode();
            return piece;
        }
        catch
        {
            piece?.Dispose();
            throw;
        }
    }

    // The caller holds the permit of the piece that is being sent.
    private Task<IPiece?> NextAsync(CancellationToken cancel)
    {
        if (!_ahead.TryDequeue(out (Task<IPiece?> Piece, IDisposable Permit) next))
            return ReadAsync(inBackground: false, cancel);
        next.Permit.Dispose();
        return next.Piece;
    }

    private void ReadAhead(CancellationToken cancel)
    {
        // A simulation has only one thread, and must not depend on the machine.
        bool hasThreads = AnswerOptions.Current == TaskCreationOptions.RunContinuationsAsynchronously;
        int spareCores = hasThreads ? Math.Min(context.Cores.SpareForEach(), AheadMax) : 1;
        while (_ahead.Count < spareCores && !pieces.IsAtEnd && context.TryPrefetch() is { } permit)
        {
            Task<IPiece?> read = ReadAsync(inBackground: hasThreads, cancel);
            _lastRead = read;
            _ahead.Enqueue((spareCores > 1 ? DecodeAsync(read) : read, permit));
        }
    }

    // A read from the page cache completes synchronously, so it overlaps only on another thread.
    private async Task<IPiece?> ReadAsync(bool inBackground, CancellationToken cancel)
    {
        await _lastRead.ConfigureAwait(inBackground ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);
        if (pieces.IsAtEnd)
            return null;
        cancel.ThrowIfCancellationRequested();
        PieceRead? read = await pieces.NextAsync(cancel).ConfigureAwait(false);
        Task<IPiece> piece = read!(cancel);
        pieces.PrefetchNextPart(cancel);
        return await piece.ConfigureAwait(false);
    }
}
