using Predastore.Shards.Protocol;

namespace Predastore.Actors.Objects;

/// <summary>
/// Reads the next piece of a download while the current one is decrypted and sent. That includes looking up and opening the next
/// part of a multipart object. Only one read runs at a time, as shard streams require, so it holds at most two pieces.
/// </summary>
internal static class PiecePrefetcher
{
    /// <summary>Writes pieces until the end, or until the client is slow. No read uses the list afterwards.</summary>
    public static async Task CopyAsync(PieceList pieces, PacedOutput output, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);

        // A read from the page cache completes synchronously, so it overlaps only on another thread. A simulation has none.
        bool hasThreads = AnswerOptions.Current == TaskCreationOptions.RunContinuationsAsynchronously;
        Task<IPiece>? next = BeginRead(inBackground: false);
        try
        {
            while (next is not null)
            {
                IPiece piece = await next.ConfigureAwait(false);
                next = BeginRead(hasThreads);
                if (!await output.WriteAsync(piece).ConfigureAwait(false))
                    return;
            }
        }
        finally
        {
            // CancelAsync would change the thread.
            ending.Cancel();
            if (next is not null)
                await DropAsync(next).ConfigureAwait(false);
        }

        Task<IPiece>? BeginRead(bool inBackground) => pieces.IsAtEnd ? null : ReadAsync(pieces, inBackground, ending.Token);
    }

    /// <summary>Waits for the read of a piece that is no longer needed, and frees the piece.</summary>
    public static async Task DropAsync(Task<IPiece> unused)
    {
        await ((Task)unused).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (unused.IsCompletedSuccessfully)
            unused.Result.Dispose();
    }

    private static async Task<IPiece> ReadAsync(PieceList pieces, bool inBackground, CancellationToken cancel)
    {
        if (inBackground)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        cancel.ThrowIfCancellationRequested();
        PieceRead? read = await pieces.NextAsync(cancel).ConfigureAwait(false);
        return await read!(cancel).ConfigureAwait(false);
    }
}
