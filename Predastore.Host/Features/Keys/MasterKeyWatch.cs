using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Keys;

/// <summary>
/// Takes master keys from their files while the node runs, so that the key of a cluster can be changed without a restart. A node that would lose a
/// key that is still needed says so and keeps it until it ends.
/// </summary>
internal sealed partial class MasterKeyWatch
{
    private readonly IReadOnlyList<string> _files;
    private readonly MasterKeys _keys;
    private readonly ILogger _log;
    private readonly FileWatch _watch;
    private volatile string[] _warnings = [];

    /// <param name="files">What to look at.</param>
    /// <param name="keys">What was read from them, and gets what is new.</param>
    /// <param name="log">Hears of every change.</param>
    /// <param name="often">True on a machine for development.</param>
    public MasterKeyWatch(IReadOnlyList<string> files, MasterKeys keys, ILogger log, bool often = false)
    {
        (_files, _keys, _log) = (files, keys, log);
        _watch = new FileWatch("the master key file", files, Renew, often).FromUnknown();
    }

    public Job Job => _watch.Job;

    /// <summary>For the status, while the files lack a key that is needed.</summary>
    public IEnumerable<string> Warnings() => _warnings;

    /// <summary>Looks once at the files.</summary>
    internal void Look() => _watch.Look();

    private string Names() => string.Join(", ", _keys.All.Select(key => MasterKey.NameOf(key.Id)));

    private void Renew()
    {
        MasterKeys? read = null;
        _warnings = [];
        try
        {
            read = MasterKeys.Load(_files);
            string before = Names();
            _keys.Renew(read);
            if (_watch.HasSeenChange || Names() != before)
                LogRenewed(_log, Names());
        }
        catch (MasterKeyException error)
        {
            if (read is not null)
                _warnings = [$"it would fail to restart, because {error.Message}: put that key back into {_files[0]}"];
            read?.Dispose();
            // The reason would advise a new key, and that opens nothing.
            if (_files.FirstOrDefault(file => !Path.Exists(file)) is { } gone)
                LogGone(_log, gone);
            else
                LogRefused(_log, error.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message =
        "The node reloaded its key files and now has these master keys: {Keys}")]
    private static partial void LogRenewed(ILogger log, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The master key files changed, but the node cannot use them: {Reason}. "
        + "The node keeps its current keys, but would fail to restart: correct the files")]
    private static partial void LogRefused(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The master key file {File} is missing. The node keeps its current keys. "
        + "Restore the same file before the next start; s3d server restores it from its other directories")]
    private static partial void LogGone(ILogger log, string file);
}
