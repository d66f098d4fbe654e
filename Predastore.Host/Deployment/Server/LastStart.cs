using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The settings with which <c>s3d server</c> last started, as tables of a cluster file. <c>s3d grow --server</c> runs in another
/// process, and cannot see the server's flags and variables. Every start rewrites the file, and none fails without it.
/// </summary>
/// <param name="home">The <c>_predastore</c> with the node's own directory.</param>
internal sealed class LastStart(string home)
{
    private const string Heading = "# The settings of the last start, for 's3d grow --server'. Every start rewrites this file.\n";

    private const string FromEnvironmentFile = $"# Some came from {EnvironmentFile.Variable}.\n";

    // A truncated file would otherwise be valid TOML.
    private const string End = "\n# end\n";

    private readonly string _path = Path.Combine(home, "last-start.toml");

    /// <summary>Null if no start has recorded its settings.</summary>
    /// <exception cref="StartupException">The file is damaged or unreadable.</exception>
    public SettingTables? Read()
    {
        if (!File.Exists(_path))
            return null;
        try
        {
            string text = SettingsFile.ReadText(_path);
            return text.EndsWith(End, StringComparison.Ordinal) ? SettingTables.Parse(text, _path) : throw Damaged();
        }
        catch (ClusterFileException)
        {
            throw Damaged();
        }

        StartupException Damaged() => new($"{_path} is damaged; restart 's3d server', which rewrites it");
    }

    /// <summary>False if it is not known.</summary>
    public bool UsedHttps()
    {
        try
        {
            return Read()?[NodeSetting.Cert] is not null;
        }
        catch (StartupException)
        {
            return false;
        }
    }

    /// <summary>False if it is not known.</summary>
    public bool UsedEnvironmentFile()
        => Encoding.UTF8.GetString(StoreFiles.Read(_path)).StartsWith(Heading + FromEnvironmentFile, StringComparison.Ordinal);

    public void Write(SettingTables tables, EnvironmentFile variables)
    {
        string source = variables.Names.Any() ? FromEnvironmentFile : "";
        try
        {
            StoreFiles.Write(_path, Encoding.UTF8.GetBytes(Heading + source + tables.ToToml() + End));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The server must start on a full disk. Outdated settings are worse than none, which 's3d grow' reports.
            StoreFiles.Try(() => File.Delete(_path));
        }
    }
}
