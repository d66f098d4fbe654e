using Predastore.Actors.Backups;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Plans;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// Refuses the first backup that depends on a master key which exists only on the hosts. A series that has depended on such a key
/// all along continues with a warning, because stopping it would protect nothing.
/// </summary>
internal sealed class SavedKeyRule(TextWriter warnings)
{
    /// <inheritdoc cref="Actors.Backups.Repositories.UnsealedKeysCheck"/>
    public void Check(BackupRows rows, IReadOnlyList<string> needed, IReadOnlyList<string> inherited)
    {
        IEnumerable<string> saved = rows.Definition() is { } row ? ClusterDefinition.Decode(row.Document.Span).SavedKeys : [];
        string[] unsaved = [.. needed.Except(saved)];
        if (unsaved.Except(inherited).Any())
            throw new StartupException(KeyAdvice.NoBackup, ExitCode.Refused);
        if (unsaved is not [])
            warnings.WriteLine($"s3d: warning: {KeyAdvice.NotSaved}");
    }
}
