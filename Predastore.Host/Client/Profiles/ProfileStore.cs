using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards;

namespace Predastore.Host.Client.Profiles;

/// <summary>The profiles of <c>s3d profile</c>. Each is one private TOML file, so concurrent changes lose no profile.</summary>
internal sealed class ProfileStore(Func<string, string?> environment)
{
    private const int NameCharsMax = 64;

    private readonly string? _directory = environment("XDG_CONFIG_HOME") is { } config && Path.IsPathRooted(config)
        ? Path.Combine(config, "predastore", "profiles")
        : InHome(environment, ".config", "predastore", "profiles");

    /// <summary>A path below the user's home directory; null if there is none.</summary>
    public static string? InHome(Func<string, string?> environment, params string[] parts)
        => (environment("HOME") ?? environment("USERPROFILE")) is { Length: > 0 } home ? Path.Combine([home, .. parts]) : null;

    public IEnumerable<string> Names() => Directory.Exists(_directory)
        ? Directory.GetFiles(_directory, "*.toml").Select(Path.GetFileNameWithoutExtension).OfType<string>().Where(IsName)
            .Order(StringComparer.Ordinal)
        : [];

    public ConnectionProfile? Find(string name)
    {
        if (!Has(name))
            return null;
        string path = PathOf(name);
        try
        {
            return Read(name, new TomlSection(TomlTree.Parse(TextFile.Read(path), path), "", path));
        }
        catch (TextFileException error)
        {
            throw Usage($"{path}:{error.Line}: {error.Message}");
        }
        catch (ClusterFileException error)
        {
            throw Usage(error.Message);
        }
    }

    /// <summary>Creates or replaces a profile, and returns its path.</summary>
    public string Save(ConnectionProfile profile)
    {
        string path = PathOf(profile.Name);
        string text = Line("config", profile.Config) + Line("endpoint", profile.Endpoint) + Line("tls_ca", profile.CaFile)
            + Line("region", profile.Region) + Line("access_key_id", profile.KeyId) + Line("secret_access_key", profile.Secret)
            + (profile.AllowsHttp ? "allow_http = true\n" : "");
        PrivateFile.CreateFolder(_directory!);
        PrivateFile.Replace(path, Encoding.UTF8.GetBytes(text));
        return path;
    }

    public void Remove(string name) => File.Delete(Has(name) ? PathOf(name) : throw Missing(name));

    public StartupException Missing(string name) => Usage($"there is no profile '{name}'; "
        + (Names().Any() ? $"saved profiles: {string.Join(", ", Names())}" : "save one with 's3d profile set'"));

    private static bool IsName(string name) => name.Length is > 0 and <= NameCharsMax && char.IsAsciiLetterOrDigit(name[0])
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');

    private static string Line(string key, string? value)
    {
        if (value is null)
            return "";
        if (value.Length == 0 || value.Any(char.IsControl))
            throw Usage($"the {key} of the profile is empty or has a control character, such as a line break; correct it");
        string escaped = value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        return $"{key} = \"{escaped}\"\n";
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private ConnectionProfile Read(string name, TomlSection table)
    {
        const string Hint = "save the profile again with 's3d profile set'";
        var profile = new ConnectionProfile(name)
        {
            Config = FileOf("config"),
            CaFile = FileOf("tls_ca"),
            AllowsHttp = table.OptionalBool("allow_http", otherwise: false),
        };
        profile = profile.Config is not null ? profile with { Endpoint = table.OptionalString("endpoint") } : profile with
        {
            Endpoint = table.RequiredString("endpoint", Hint),
            Region = table.OptionalString("region"),
            KeyId = table.RequiredString("access_key_id", Hint),
            Secret = table.RequiredString("secret_access_key", Hint),
        };
        table.Done();
        return profile;

        string? FileOf(string key) => table.OptionalString(key) is { } path ? Path.Combine(_directory!, path) : null;
    }

    private bool Has(string name) => _directory is not null && IsName(name) && File.Exists(PathOf(name));

    private string PathOf(string name) => IsName(name)
        ? Path.Combine(_directory ?? throw Usage("profiles need a directory; set HOME or XDG_CONFIG_HOME"), name + ".toml")
        : throw Usage($"'{name}' is not a profile name; use up to {NameCharsMax} letters, digits, '-', '_' and '.', "
            + "and start with a letter or digit");
}
