using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>Reads the file of <c>s3d server --config</c> and the shared settings.</summary>
internal static class SettingsFile
{
    private const int FileBytesMax = 1 << 20;

    /// <summary>It checks the names of the tables, and leaves their values to <see cref="SettingValues.Checked"/>.</summary>
    /// <exception cref="ClusterFileException">The text is not that of such a file.</exception>
    public static SettingValues Parse(string text, string source)
    {
        var root = new TomlSection(TomlTree.Parse(text, source), "", source);
        if (root.Has("rs") || root.Has("db") || root.Has("storage"))
            throw root.Error("rs", "this file configures a cluster; run it with 's3d --config', without the word server");
        var values = SettingValues.InFile(root, NodeSetting.Tables);
        root.Done();
        return values.Rows.FirstOrDefault(row => row.IsAddress) is { } address
            ? throw values.Wrong(
                address, $"'s3d server' does not read {address.Key} from the file; use --address and --console-address")
            : values;
    }

    /// <summary>Reads the text of such a file, or of a cluster file.</summary>
    /// <exception cref="ClusterFileException">It is no text.</exception>
    /// <exception cref="StartupException">It cannot be read.</exception>
    public static string ReadText(string path)
    {
        string text;
        try
        {
            var info = new FileInfo(path);
            // A file in a folder that this user may not enter looks like none. Asking for its attributes tells them apart.
            if (!info.Exists && IsDenied(path))
                throw new UnauthorizedAccessException(
                    $"permission denied for user {Environment.UserName}; give that user access to its directory");
            if (!info.Exists)
                throw new StartupException(
                    $"the cluster file {path} does not exist; specify one with --config (examples are in config/)");
            if (info.Length > FileBytesMax)
                throw new StartupException($"the cluster file {path} has {info.Length} bytes; the limit is {FileBytesMax}");
            text = TextFile.Read(path);
        }
        catch (TextFileException e)
        {
            throw new ClusterFileException(path, e.Line, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException($"cannot read the cluster file {path}: {e.Message}");
        }
        return text;
    }

    private static bool IsDenied(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error is UnauthorizedAccessException;
        }
    }
}
