using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>The key that manages the store of <c>s3d server</c>.</summary>
/// <param name="Source">The variable or the file that has its id.</param>
internal sealed record RootKey(string Id, string Secret, string Source)
{
    public const string OwnPrefix = "S3D_ROOT_", User = OwnPrefix + "USER", Password = OwnPrefix + "PASSWORD";

    /// <summary>The variables for id and secret. The first pair that is set counts.</summary>
    public static readonly (string Id, string Secret)[] Variables =
        [(User, Password), ("MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"), ("MINIO_ACCESS_KEY", "MINIO_SECRET_KEY")];

    /// <summary>What <see cref="IsId"/> asks for.</summary>
    public const string IdRule = "must have 3 to 128 ASCII characters, and no space, slash, comma or equals sign";

    private const string OfFile = "_FILE", DockerSecrets = "/run/secrets";

    // They stand in manuals, so they are the first that anybody tries.
    private static readonly string[] KnownSecrets =
        ["minioadmin", "minio123", "miniosecret", "minio-secret-key", "password", "12345678", ClusterFileRules.KnownSecret];

    /// <summary>Why a server that reads the same environment file may have another key; null for no reason.</summary>
    public string? Ambiguity { get; private init; }

    /// <summary>True if anybody could guess the secret.</summary>
    public bool IsWellKnown => Secret == Id || KnownSecrets.Contains(Secret, StringComparer.OrdinalIgnoreCase);

    /// <summary>Names of all variables that <see cref="Find"/> reads.</summary>
    public static IEnumerable<string> Names
        => Variables.SelectMany(pair => new[] { pair.Id, pair.Secret }).SelectMany(name => new[] { name, name + OfFile });

    /// <summary>True for the id of an access key.</summary>
    public static bool IsId(string id)
        => id.Length is >= 3 and <= 128 && !id.Any(one => one is <= ' ' or > '~' or '/' or '=' or ',');

    /// <summary>The key that the variables give; null if they give none.</summary>
    /// <exception cref="StartupException">Half of it is missing, or it cannot be a key.</exception>
    public static RootKey? Find(Func<string, string?> environment)
    {
        EnvironmentFile? file = (environment(User) ?? environment(User + OfFile)) is null
            ? EnvironmentFile.Load(environment)
            : null;
        if (file is not null)
            environment = file.Find;
        foreach ((string idName, string secretName) in Variables)
        {
            (string? id, string? secret) = (Read(idName, environment), Read(secretName, environment));
            if (id is null && secret is null)
                continue;
            if (id is null || secret is null)
                throw Wrong($"{(id is null ? idName : secretName)} is missing or empty; set both {idName} and {secretName}");
            if (!IsId(id))
                throw Wrong(file?.CommentIn(idName) ?? $"{idName} {IdRule}");
            return secret.Length is >= 8 and <= 128
                ? new RootKey(id, secret, idName) { Ambiguity = file?.EscapeIn(idName) ?? file?.EscapeIn(secretName) }
                : throw Wrong($"{secretName} has {secret.Length} characters; it must have 8 to 128");
        }

        return null;
    }

    /// <summary>Warnings about values that clients may read differently. Quotes stay, because a key may contain them.</summary>
    public IEnumerable<string> Warnings(Func<string, string?> environment)
    {
        foreach (string name in Variables.Where(pair => pair.Id == Source).SelectMany(pair => new[] { pair.Id, pair.Secret }))
        {
            string given = environment(name) ?? "", value = given.TrimEnd('\r', '\n');
            if (value != given)
                yield return $"{name} ends with a line break, which is ignored; clients must use the value without it";
            if (EnvironmentFile.Unquote(value) != value)
                yield return $"{name} has quotes or spaces around it, which are part of the key; remove them if unintended";
        }
    }

    /// <summary>Names no secret, because records print all their members.</summary>
    public override string ToString() => $"RootKey {{ {Id} }}";

    /// <summary>The value of a secret variable, or of the file that its <c>_FILE</c> variable names.</summary>
    public static string? Read(string name, Func<string, string?> environment)
    {
        // 'echo' and files with CRLF leave a line ending that is not part of the key.
        string? value = environment(name)?.TrimEnd('\r', '\n') is { Length: > 0 } given ? given : null;
        if (EnvironmentFile.Unquote(environment(name + OfFile) ?? "") is not { Length: > 0 } path)
            return value;
        // MinIO takes a bare name for that of a secret of Docker.
        if (!File.Exists(path) && File.Exists(Path.Combine(DockerSecrets, path)))
            path = Path.Combine(DockerSecrets, path);
        // MinIO's image sets these names, whether or not the files exist.
        if (path is "access_key" or "secret_key" && !name.StartsWith(OwnPrefix, StringComparison.Ordinal) && !File.Exists(path))
            return value;
        if (value is not null)
            throw Wrong($"{name} and {name}{OfFile} are both set; remove one of them");
        try
        {
            return TextFile.Read(path).Trim() is { Length: > 0 } text ? text : throw new IOException("it is empty");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or TextFileException)
        {
            throw Wrong($"cannot read {path}, which {name}{OfFile} names: {error.Message}");
        }
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
