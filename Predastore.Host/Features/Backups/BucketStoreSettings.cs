using Amazon.Runtime;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>How to reach the S3 store that holds a backup bucket.</summary>
/// <param name="Endpoint">An HTTPS address, or an HTTP address on loopback.</param>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Credentials">The access key.</param>
/// <param name="CaFile">A PEM file; null for the CAs of the operating system.</param>
internal sealed record BucketStoreSettings(Uri Endpoint, string Region, AWSCredentials Credentials, string? CaFile)
{
    private const string EndpointVariable = "AWS_ENDPOINT_URL", CaVariable = "AWS_CA_BUNDLE";
    private const string KeyIdVariable = "AWS_ACCESS_KEY_ID", SecretVariable = "AWS_SECRET_ACCESS_KEY";

    /// <summary>Where the operator sets <see cref="Endpoint"/>, for error messages.</summary>
    public required string EndpointSetting { get; init; }

    /// <summary>Where the operator sets <see cref="CaFile"/>, for error messages.</summary>
    public required string CaSetting { get; init; }

    /// <summary>Reads the variables of the AWS tools.</summary>
    /// <param name="location">The backup location, for error messages.</param>
    /// <param name="environment">Looks up a variable.</param>
    /// <exception cref="StartupException">A variable is missing or invalid.</exception>
    public static BucketStoreSettings From(string location, Func<string, string?> environment)
    {
        string[] unset = Array.FindAll([EndpointVariable, KeyIdVariable, SecretVariable], name => Value(name) is null);
        if (unset.Length > 0)
            throw Usage($"the S3 store of {location} is not configured; set {string.Join(", ", unset)}");
        if (!Urls.TryParse(Value(EndpointVariable)!, out Uri? url)
            || url is not { Scheme: "https" or "http", Query: "", UserInfo: "" })
            throw Usage($"{EndpointVariable} is not a valid S3 endpoint; write it like https://s3.example.com");
        if (url.Scheme == "http" && !HostAddress.IsLoopback(url.Host))
            throw Usage($"{EndpointVariable} uses plain HTTP, which is allowed only on loopback; use https or a tunnel");
        string region = StatusTarget.RegionOf(environment);
        if (!region.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.'))
            throw Usage("AWS_DEFAULT_REGION or AWS_REGION is not a valid region name; write it like eu-west-1");
        AWSCredentials credentials = Value("AWS_SESSION_TOKEN") is { } token
            ? new SessionAWSCredentials(Value(KeyIdVariable), Value(SecretVariable), token)
            : new BasicAWSCredentials(Value(KeyIdVariable), Value(SecretVariable));
        return new(url, region, credentials, Value(CaVariable)) { EndpointSetting = EndpointVariable, CaSetting = CaVariable };

        string? Value(string name) => environment(name) is { Length: > 0 } value ? value : null;
    }

    /// <summary>Reads <c>[backup]</c> and its secret file. The parser of the cluster file has validated the rest.</summary>
    /// <exception cref="StartupException">The key is empty.</exception>
    public static BucketStoreSettings From(BackupTable table)
    {
        string secret = TextFile.Read(table.SecretFile!).Trim();
        if (secret.Length == 0)
            throw Usage($"{table.SecretFile} is empty; write the secret key to the [backup] secret_file");
        if (string.IsNullOrEmpty(table.KeyId))
            throw Usage("[backup] access_key_id is empty; set it to the access key for the bucket");
        string region = table.Region is { Length: > 0 } named ? named : "us-east-1";
        return new(new Uri(table.Endpoint!), region, new BasicAWSCredentials(table.KeyId, secret), table.Ca)
        {
            EndpointSetting = "[backup] endpoint",
            CaSetting = "[backup] ca",
        };
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);
}
