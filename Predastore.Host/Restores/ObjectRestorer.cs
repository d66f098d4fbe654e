using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Backups;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Protocol;

namespace Predastore.Host.Restores;

/// <summary>
/// <c>s3d restore object</c>: reads versions from a snapshot, and sends them to a node, still sealed. For one use.
/// </summary>
internal sealed class ObjectRestorer(StatusTarget cluster, WantedObjects wanted, CommandContext context) : IDisposable
{
    // A request has 256 KiB at most, and JSON adds a third.
    private const int ChunkBytes = 180 << 10;
    private const int VersionsAtOnce = 8, AttemptsMax = 3, NamedMax = 20;
    private static readonly TimeSpan TellAfter = TimeSpan.FromSeconds(30);

    private readonly AdminSession _session = new(cluster, context.Time, AdminClient.ActionTimeout);
    private readonly Dictionary<RestoreOutcome, long> _counts = [];
    private long _onTop, _hidden, _unlocked, _closed, _repaired, _unread, _toldAt = context.Time.GetTimestamp();

    public async Task<ExitCode> RunAsync(Repository repository, SnapshotManifest note, CancellationToken cancel)
    {
        RowsKey key = await RemoteCluster.KeyAsync(
            _session, new BackupKeyRequest(note.Tables.Salt.Memory, note.Tables.MasterKey), cancel);
        using var objects = new SnapshotObjects(new OpenSnapshot(repository, note, key));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var sending = new Queue<(VersionRow Version, Task<RestoreResponse> Answer)>();
        try
        {
            (string? Key, Task Sent) before = (null, Task.CompletedTask);
            await foreach (RestoreHead head in objects.FindAsync(wanted, cancel))
            {
                // The versions of a key go newest first, so that no older one is current for a moment.
                Task<RestoreResponse> answer = SendAsync(
                    objects, head, before.Key == head.Version.Key ? before.Sent : null, ending.Token);
                sending.Enqueue((head.Version, answer));
                before = (head.Version.Key, answer);
                if (sending.Count == VersionsAtOnce)
                    await CountAsync(sending.Dequeue());
            }

            while (sending.Count > 0)
                await CountAsync(sending.Dequeue());
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(sending.Select(one => (Task)one.Answer)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Report(note);
    }

    public void Dispose() => _session.Dispose();

    private async Task<RestoreResponse> SendAsync(SnapshotObjects objects, RestoreHead head, Task? after, CancellationToken cancel)
    {
        await (after ?? Task.CompletedTask);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await TryAsync(objects, head, cancel);
            }
            catch (StartupException error) when (error.ExitCode == ExitCode.Unreachable)
            {
                if (attempt == AttemptsMax)
                    throw new StartupException(
                        $"{error.Message}; run the command again, and it skips what is there", error.ExitCode);
                await Task.Delay(TimeSpan.FromSeconds(2), context.Time, cancel);
            }
        }
    }

    private async Task<RestoreResponse> TryAsync(SnapshotObjects objects, RestoreHead head, CancellationToken cancel)
    {
        (Guid id, long offset) = (Guid.NewGuid(), 0);
        try
        {
            await foreach (ReadOnlyMemory<byte> bytes in objects.StreamAsync(head, cancel))
            {
                for (int at = 0; at < bytes.Length; at += ChunkBytes)
                {
                    var chunk = new RestoreChunk(id, offset, bytes[at..Math.Min(bytes.Length, at + ChunkBytes)]);
                    RestoreResponse answer = RestoreResponse.Parser.ParseFrom(
                        await _session.AskAsync(offset == 0 ? BackupActions.Restore : BackupActions.RestoreData, chunk, cancel));
                    while (answer.Outcome == RestoreOutcome.Working)
                    {
                        var poll = new RestoreChunk(id, VersionRestores.PollOffset, default);
                        answer = RestoreResponse.Parser.ParseFrom(await _session.AskAsync(BackupActions.RestoreData, poll, cancel));
                    }

                    if (answer.Outcome != RestoreOutcome.WantsMore)
                        return answer;
                    offset += chunk.Bytes.Length;
                }
            }

            throw new InvalidDataException("its rows name more bytes than it has");
        }
        catch (InvalidDataException error)
        {
            if (offset > 0)
                await _session.AskAsync(BackupActions.RestoreData, new RestoreChunk(id, offset, default), cancel);
            return new RestoreResponse { Outcome = RestoreOutcome.Failed, Message = error.Message };
        }
    }

    private async Task CountAsync((VersionRow Version, Task<RestoreResponse> Answer) sent)
    {
        RestoreResponse answer = await sent.Answer;
        _counts[answer.Outcome] = _counts.GetValueOrDefault(answer.Outcome) + 1;
        (_onTop, _hidden, _unlocked) = (
            _onTop + (answer.OnTop ? 1 : 0), _hidden + (answer.Hidden ? 1 : 0), _unlocked + (answer.Unlocked ? 1 : 0));
        _closed += answer.Closed ? 1 : 0;
        _repaired += answer.Repaired ? 1 : 0;
        _unread += answer is { Outcome: RestoreOutcome.WasThere, Verified: false } ? 1 : 0;
        if (answer.Outcome == RestoreOutcome.Failed)
        {
            context.Error.WriteLine(SafeText.Line(
                $"s3d: warning: version {VersionId.Format(sent.Version)} of {sent.Version.Key} "
                + $"in bucket {wanted.Target} is not back: {answer.Message}"));
        }

        if (answer.Hidden && _hidden <= NamedMax)
            context.Out.WriteLine(SafeText.Line($"{sent.Version.Key} was overwritten or deleted after the snapshot."));
        if (context.Time.GetElapsedTime(_toldAt) < TellAfter)
            return;
        _toldAt = context.Time.GetTimestamp();
        context.Out.WriteLine($"{_counts.Values.Sum()} versions are done.");
    }

    private ExitCode Report(SnapshotManifest note)
    {
        if (_counts.Count == 0)
        {
            string what = wanted.Key is { } key ? $"the key '{key}'" : $"a key that begins with '{wanted.Prefix}'";
            throw new StartupException(
                $"the bucket {wanted.Bucket} did not have {what} in snapshot {note.Number}; try another one with --at",
                    ExitCode.Refused);
        }

        context.Out.WriteLine(
            $"From snapshot {note.Number} of {note.Began:yyyy-MM-dd HH:mm:ss} UTC into the bucket {wanted.Target}:");
        (long Count, string Text)[] lines =
        [
            (_counts.GetValueOrDefault(RestoreOutcome.Merged), "Versions that are back with their ids and times"),
            (_counts.GetValueOrDefault(RestoreOutcome.WasThere) - _repaired, "Versions that the bucket had already"),
            (_unread, "Of these, versions that the node did NOT read (repeat the command once all nodes are upgraded)"),
            (_repaired, "Versions that were unreadable, and are repaired"),
            (_counts.GetValueOrDefault(RestoreOutcome.NoPlace),
                "Versions that have no place beside the newer one, because the bucket has no versioning"),
            (_counts.GetValueOrDefault(RestoreOutcome.WouldHide),
                "Delete markers that are left out, because they would hide an object"),
            (_unlocked, "Versions that are no longer locked, because the bucket has no Object Lock"),
            (_closed, "Versions that are private, because their ACL had no effect or the bucket does not take it"),
            (_onTop, "Objects that are current again, as a copy"),
            (_hidden, "Objects that are not current (--make-current changes that)"),
        ];
        foreach ((long count, string text) in lines.Where(line => line.Count > 0))
            context.Out.WriteLine($"{text}: {count}.");
        return _counts.TryGetValue(RestoreOutcome.Failed, out long failed)
            ? throw new StartupException($"{failed} versions are not restored; the warnings say why", ExitCode.Failed)
            : _counts.ContainsKey(RestoreOutcome.NoPlace) && _hidden > 0 ? ExitCode.Failed : ExitCode.Ok;
    }
}
