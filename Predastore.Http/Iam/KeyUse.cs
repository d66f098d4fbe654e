using System.Collections.Concurrent;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// Remembers which access keys sign requests, so that people find those that nobody uses. Written once an hour: a row for each request would cost
/// more than the request.
/// </summary>
internal sealed class KeyUse(Gate gate)
{
    private const int KeysMax = 100_000;

    /// <summary>Whole rows are written, with their policies, and one change holds 255 KiB.</summary>
    private const int KeysAtOnce = 50;

    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, (string Account, long UsedMs)> _used = new(StringComparer.Ordinal);

    public Job Job => new("record of the use of keys", JobEffects.None, Interval, round => WriteAsync(round.Cancel));

    /// <summary>Notes a key that signed a request. Keys of the cluster file have no row, and sessions end by themselves.</summary>
    public void Note(AccessKey key)
    {
        if (key.Session is null && key.ReadAt < ulong.MaxValue && !_used.ContainsKey(key.Id) && _used.Count < KeysMax)
            _used[key.Id] = (key.Account.Id, gate.Time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    /// <summary>Writes what was noted since the last time.</summary>
    public async Task WriteAsync(CancellationToken cancel)
    {
        KeyValuePair<string, (string Account, long UsedMs)>[] used = [.. _used];
        foreach (IGrouping<string, KeyValuePair<string, (string Account, long UsedMs)>> account in used.GroupBy(key => key.Value.Account))
        {
            IamCaller caller = IamCaller.OfStore(account.Key, name: "");
            var api = new IamApi(gate);
            foreach (KeyValuePair<string, (string Account, long UsedMs)>[] some in account.Chunk(KeysAtOnce))
                await api.RunAsync(caller, "NoteUse", new Dictionary<string, string>(), call => NoteAsync(call, some), cancel);
            foreach ((string id, _) in account)
                _used.TryRemove(id, out _);
        }
    }

    private static async Task<object?[]> NoteAsync(IamCall call, IEnumerable<KeyValuePair<string, (string Account, long UsedMs)>> used)
    {
        Dictionary<string, long> times = used.ToDictionary(key => key.Key, key => key.Value.UsedMs);
        foreach (IdentityRow row in await call.FindAsync(IdentityType.IdentityKey, times.Keys))
        {
            // Another node may have written it.
            if (times[row.Id] - row.UsedMs < Interval.TotalMilliseconds)
                continue;
            row.UsedMs = times[row.Id];
            call.Put(row);
        }

        return [];
    }
}
