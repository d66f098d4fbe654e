using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Wraps anew what is wrapped under former master keys, and retires them once nothing is. Runs on the leader. A second leader does no harm:
/// each secret is replaced only if it is still the one that was read. It needs no cursor: each row names its key, and a walk finds only what is left.
/// </summary>
/// <param name="metadata">The metadata group.</param>
/// <param name="masters">The keys of this node.</param>
/// <param name="perSecondMax">Secrets wrapped in a second at most.</param>
/// <param name="time">Clock of the pace.</param>
internal sealed class MasterKeyWork(IMetadata metadata, MasterKeys masters, int perSecondMax, TimeProvider time)
{
    // With two blobs of at most 1 KiB each they fit into one entry of the log.
    private const int BatchMax = 64;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>True once all nodes wrap under the new key. Before, one of them could not write what it has just wrapped.</summary>
    public Func<CancellationToken, Task<bool>> HaveAllFollowed { get; init; } = static _ => Task.FromResult(true);

    private ulong _done;
    private volatile MasterKeyReport? _report;

    /// <summary>How far it is; null while there is nothing to do.</summary>
    public MasterKeyReport? Report => _report;

    /// <summary>Forgets how far it was: another node leads now, or no key is a former one.</summary>
    public void Rest() => (_report, _done) = (null, 0);

    /// <summary>Walks once over everything that is wrapped under former keys. If there was nothing, they are retired.</summary>
    /// <returns>True if they are.</returns>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task<bool> RunAsync(JobRound round)
    {
        CancellationToken cancel = round.Cancel;
        (ulong left, ulong checkedAt) = await CountAsync(cancel).ConfigureAwait(false);
        _report = new MasterKeyReport { Done = _done, Left = left };
        if (left == 0)
        {
            return await HaveAllFollowed(cancel).ConfigureAwait(false)
                && (await ProposeAsync(new Command { RetireMasterKeys = new RetireMasterKeys { Checked = checkedAt } }, cancel).ConfigureAwait(false)).Code == ResultCode.ResultOk;
        }

        string trouble = "";
        await foreach (QueryResult page in PagesAsync(BatchMax, cancel).ConfigureAwait(false))
        {
            if (page.Wrapped.Count == 0)
                continue;
            var command = new WrapAnew();
            foreach (WrappedSecret secret in page.Wrapped)
            {
                try
                {
                    secret.Renewed = ByteString.CopyFrom(masters.WrapAnew(secret.Blob.Span));
                    command.Items.Add(secret);
                }
                catch (KeyUnwrapException error)
                {
                    trouble = $"{(secret.BucketId != 0 ? $"the key of the bucket with the id {secret.BucketId}" : $"the secret of {secret.Identity}{secret.Target}{secret.Remote}")} cannot be unwrapped: {error.Message}";
                }
            }

            if (command.Items.Count > 0)
                await ProposeAsync(new Command { WrapAnew = command }, cancel).ConfigureAwait(false);
            _done += (ulong)command.Items.Count;
            left -= Math.Min(left, (ulong)command.Items.Count);
            _report = new MasterKeyReport { Done = _done, Left = left, Trouble = trouble };
            round.Progress = new($"{_done} done, {left} left", (double)_done / Math.Max(1, _done + left));
            await Task.Delay(TimeSpan.FromSeconds((double)page.Wrapped.Count / perSecondMax), time, cancel).ConfigureAwait(false);
        }

        return false;
    }

    private async Task<(ulong Left, ulong CheckedAt)> CountAsync(CancellationToken cancel)
    {
        (ulong left, ulong? checkedAt) = (0, null);
        await foreach (QueryResult page in PagesAsync(0, cancel).ConfigureAwait(false))
        {
            checkedAt ??= page.ReadIndex;
            left += (ulong)page.Wrapped.Count;
        }

        return (left, checkedAt ?? 0);
    }

    private IAsyncEnumerable<QueryResult> PagesAsync(uint limit, CancellationToken cancel)
        => new Query { WalkWrapped = new WalkWrapped { Limit = limit } }
            .PagesAsync(next => metadata.QueryAsync(next, Timeout, cancel));

    private Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
        => metadata.ProposeAsync(command.WithLevelAndTime(time), Timeout, cancel);
}
