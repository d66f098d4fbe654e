using System.Collections.Concurrent;
using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Finds MinIO's drives among the hosts, and calls them. Every read asks all drives of a set, so one that hangs would slow all of
/// them down. It is therefore left out for a while after a timeout. Thread-safe.
/// </summary>
/// <param name="hosts">The hosts that may have drives now.</param>
/// <param name="deployment">The ID of the MinIO; null for that of most drives.</param>
/// <param name="time">The clock.</param>
internal sealed class DriveCalls(Func<IEnumerable<IDriveHost>> hosts, Guid? deployment, TimeProvider time)
{
    private static readonly TimeSpan MapAgeMax = TimeSpan.FromSeconds(2), MapStaleMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(5), ReadTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan WorkTimeout = TimeSpan.FromSeconds(60), Suspension = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, long> _timedOutAt = [];
    private readonly Lock _lock = new();
    private (DriveMap Map, long At)? _known;
    private Task<DriveMap>? _asking;

    /// <summary>Where the drives were a moment ago. A request does not wait for a host that has just failed.</summary>
    public Task<DriveMap> MapAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            TimeSpan age = _known is (_, var at) ? time.GetElapsedTime(at) : TimeSpan.MaxValue;
            if (age > MapAgeMax && _asking is not { IsCompleted: false })
                _asking = Task.Run(() => FreshMapAsync(CancellationToken.None), CancellationToken.None);
            return age > MapStaleMax ? _asking!.WaitAsync(cancel) : Task.FromResult(_known!.Value.Map);
        }
    }

    /// <summary>Asks all hosts now.</summary>
    public async Task<DriveMap> FreshMapAsync(CancellationToken cancel)
    {
        IDriveHost[] all = [.. hosts()];
        DriveResponse?[] responses = await Task.WhenAll(
            all.Select(host => TryCallAsync(host, new DriveRequest { Describe = true }, default, DescribeTimeout, cancel)));
        DriveMap map = DriveMap.Of(
            all.Zip(responses).SelectMany(one => (one.Second?.Drives ?? []).Select(state => (one.First, state))), deployment);
        lock (_lock)
            _known = (map, time.GetTimestamp());
        return map;
    }

    /// <summary>Never fails: what goes wrong is in <see cref="DriveResponse.Failure"/>.</summary>
    /// <param name="drive">The drive.</param>
    /// <param name="request">It is not changed.</param>
    /// <param name="shard">Takes the bytes of a shard. After a failure it may still be written to.</param>
    /// <param name="cancel">Cancels the call.</param>
    public async Task<DriveResponse> CallAsync(
        DriveSlot drive, DriveRequest request, Memory<byte> shard, CancellationToken cancel)
    {
        if (drive.Host is not { } host)
            return new DriveResponse { Failure = $"the drive {drive.Id} is offline" };
        if (!_timedOutAt.TryGetValue(drive.Id, out long at) || time.GetElapsedTime(at) > Suspension)
        {
            bool isRead = request.OpCase is DriveRequest.OpOneofCase.ReadKey or DriveRequest.OpOneofCase.ReadShard;
            var addressed = new DriveRequest(request) { Drive = drive.Id };
            if (await TryCallAsync(host, addressed, shard, isRead ? ReadTimeout : WorkTimeout, cancel) is { } response)
                return response;
            _timedOutAt[drive.Id] = time.GetTimestamp();
        }

        return new DriveResponse { Failure = $"{drive.State!.Path} does not respond; check the drive" };
    }

    /// <summary>Sends one request to all drives of a set.</summary>
    public Task<DriveResponse[]> CallAllAsync(DriveSlot[] set, DriveRequest request, CancellationToken cancel)
        => Task.WhenAll(set.Select(drive => CallAsync(drive, request, default, cancel)));

    // Null after a timeout.
    private async Task<DriveResponse?> TryCallAsync(
        IDriveHost host, DriveRequest request, Memory<byte> shard, TimeSpan timeout, CancellationToken cancel)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
        try
        {
            return await host.CallAsync(request, shard, limit.Token);
        }
        catch (IOException error)
        {
            cancel.ThrowIfCancellationRequested();
            return new DriveResponse { Failure = $"the host of a drive cannot be reached: {error.Message.TrimEnd('.')}" };
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }
}
