using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Client.Profiles;

/// <summary>
/// Reads a profile from the shared files of the AWS tools. The AWS SDK is not used for this, because it does not expose
/// <c>ca_bundle</c>, and finds the files through the environment of the process.
/// </summary>
internal static class AwsProfiles
{
    /// <summary>Null if neither file has settings for the profile. Temporary credentials are left out.</summary>
    public static ConnectionProfile? Find(string name, Func<string, string?> environment)
    {
        string? config = PathOf("AWS_CONFIG_FILE", "config"), credentials = PathOf("AWS_SHARED_CREDENTIALS_FILE", "credentials");
        Dictionary<string, string> values = name == "default" ? Read(config, name) : new(StringComparer.OrdinalIgnoreCase);
        foreach ((string key, string value) in Read(config, $"profile {name}").Concat(Read(credentials, name)))
            values[key] = value;
        if (values.Count == 0)
            return null;
        string? ofService = Value("services") is { } services
            ? Read(config, $"services {services}").GetValueOrDefault("s3.endpoint_url") : null;
        bool isTemporary = (Value("role_arn") ?? Value("aws_session_token")) is not null;
        return new ConnectionProfile(name)
        {
            Endpoint = ofService ?? Value("s3.endpoint_url") ?? Value("endpoint_url"),
            CaFile = Value("ca_bundle"),
            Region = Value("region"),
            KeyId = isTemporary ? null : Value("aws_access_key_id"),
            Secret = isTemporary ? null : Value("aws_secret_access_key"),
        };

        string? Value(string key) => values.GetValueOrDefault(key);

        string? PathOf(string variable, string file) => environment(variable) switch
        {
            null or "" => ProfileStore.InHome(environment, ".aws", file),
            ['~', '/', .. var rest] => ProfileStore.InHome(environment, rest.TrimStart('/')),
            var path => path,
        };
    }

    /// <summary>The settings of one INI section. A setting that is nested below <c>s3 =</c> is named <c>s3.KEY</c>.</summary>
    /// <exception cref="TextFileException">A line of the section is invalid. The message does not quote it.</exception>
    public static Dictionary<string, string> Parse(string text, string section)
    {
        Dictionary<string, string> values = new(StringComparer.OrdinalIgnoreCase);
        (bool isInside, string parent, int parentIndent) = (false, "", 0);
        foreach ((int index, string raw) in text.Split('\n').Index())
        {
            string line = raw.Trim();
            if (line.StartsWith('['))
            {
                string[] words = line[1..].Split(']')[0].Split([' ', '\t', '"', '\''], StringSplitOptions.RemoveEmptyEntries);
                (isInside, parent) = (string.Join(' ', words) == section, "");
                continue;
            }

            if (!isInside || line is "" or ['#' or ';', ..])
                continue;
            if (line.Split(['=', ':'], 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } key, var value])
                throw new TextFileException(index + 1, "this line is not a setting; write it like region = us-east-1");
            int indent = raw.Length - raw.TrimStart().Length;
            if (indent <= parentIndent)
                parent = "";
            if (value.Length > 0)
                values[parent + key] = value;
            else if (parent.Length == 0)
                (parent, parentIndent) = (key + ".", indent);
        }

        return values;
    }

    private static Dictionary<string, string> Read(string? path, string section)
    {
        try
        {
            return Parse(File.Exists(path) ? TextFile.Read(path) : "", section);
        }
        catch (TextFileException error)
        {
            throw new StartupException($"{path}:{error.Line}: {error.Message}", ExitCode.Usage);
        }
    }
}
