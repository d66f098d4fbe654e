using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// Fetches the pieces of a backup. A piece that the cluster has lost is skipped with a warning, so that it does not fail the
/// whole backup. An outage is retried and then fails the backup, so that it is never mistaken for a loss. Thread-safe.
/// </summary>
internal sealed class PieceFetcher(Action<string> warn)
{
    private const int WarningsMax = 20;
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(2);

    private readonly HashSet<string> _warnedItems = [];

    /// <summary>Null if the piece is lost.</summary>
    public async Task<byte[]?> FetchAsync(
        BackupItem item, int piece, Func<Task<byte[]>> fetch, TimeProvider time, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        while (true)
        {
            try
            {
                byte[] bytes = await fetch();
                return bytes.Length == item.BytesOf(piece) ? bytes : throw new StartupException(
                    $"a node sent {bytes.Length} bytes of {item} instead of {item.BytesOf(piece)}", ExitCode.Unreachable);
            }
            catch (Exception lost)
                when (lost is StartupException { ExitCode: ExitCode.Refused } or StoreException { Failure: StoreFailure.Damaged })
            {
                lock (_warnedItems)
                {
                    if (!item.IsGivenUp && _warnedItems.Count < WarningsMax && _warnedItems.Add($"{item}"))
                        warn(SafeText.Line($"the cluster cannot read {item}: {lost.Message}"));
                }

                return null;
            }
            catch (Exception error) when (error is StartupException or StoreException && time.GetElapsedTime(started) < OutageMax)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancel);
            }
        }
    }
}
