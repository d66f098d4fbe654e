using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Nodes;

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

    /// <summary>Looks once at the files.</summary>
    internal void Look() => _watch.Look();

    private string Names() => string.Join(", ", _keys.All.Select(key => MasterKey.NameOf(key.Id)));

    private void Renew()
    {
        MasterKeys? read = null;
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
            read?.Dispose();
            // The reason would advise a new key, and that opens nothing.
            if (_files.FirstOrDefault(file => !Path.Exists(file)) is { } gone)
                LogGone(_log, gone);
            else
                LogRefused(_log, error.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The node has read its key files again, and has these master keys now: {Keys}")]
    private static partial void LogRenewed(ILogger log, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The master key files have changed, and the node cannot use them: {Reason}. It goes on with the keys that it has, but could not start again: correct the files")]
    private static partial void LogRefused(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The master key file {File} is gone. The node goes on with the keys that it has. Put the same file back before the next start; s3d server takes it from its other folders")]
    private static partial void LogGone(ILogger log, string file);
}
