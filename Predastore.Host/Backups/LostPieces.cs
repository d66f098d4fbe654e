using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Backups;

/// <summary>
/// Tells a piece that is lost from a cluster that cannot answer now, and names the first lost objects. Thread-safe.
/// </summary>
internal sealed class LostPieces(Action<string> warn)
{
    private const int NamedMax = 20;
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(2);

    private readonly HashSet<string> _named = [];

    /// <summary>Null if the piece is lost.</summary>
    public async Task<byte[]?> FetchAsync(
        BackupItem item, int piece, Func<Task<byte[]>> ask, TimeProvider time, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        while (true)
        {
            try
            {
                byte[] bytes = await ask();
                return bytes.Length == item.BytesOf(piece) ? bytes : throw new StartupException(
                    $"a node sent {bytes.Length} bytes of {item}, not {item.BytesOf(piece)}", ExitCode.Unreachable);
            }
            catch (Exception lost)
                when (lost is StartupException { ExitCode: ExitCode.Refused } or StoreException { Failure: StoreFailure.Damaged })
            {
                lock (_named)
                {
                    if (_named.Count < NamedMax && _named.Add($"{item}"))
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
