using Predastore.Host.Config;

namespace Predastore.Host.Client.Profiles;

/// <summary>
/// Chooses the profile of a command without <c>--config</c>. <c>AWS_PROFILE</c> is often set for other tools, so neither it nor
/// the default profile may redirect a command that has an endpoint and credentials without them.
/// </summary>
internal static class ProfileChoice
{
    // These suggest that the command is meant for another store than that of the default profile.
    private static readonly string[] OtherTargets =
        ["AWS_ENDPOINT_URL_S3", "S3D_ADDRESS", "MINIO_ADDRESS", EnvironmentFile.Variable];

    /// <summary>Null if the flags and variables alone decide.</summary>
    /// <param name="named">The value of <c>--profile</c>.</param>
    /// <param name="hasEndpointFlag">True if <c>--endpoint</c> is given.</param>
    /// <param name="environment">Looks up a variable.</param>
    public static ConnectionProfile? Find(string? named, bool hasEndpointFlag, Func<string, string?> environment)
    {
        var saved = new ProfileStore(environment);
        if ((named ?? Value("S3D_PROFILE")) is { } name)
            return saved.Find(name) ?? AwsProfiles.Find(name, environment) ?? throw saved.Missing(name);
        bool hasKey = Value("AWS_ACCESS_KEY_ID") is not null;
        string? local = StatusTarget.WrittenEndpoint(environment);
        bool hasEndpoint = hasEndpointFlag || (Value("AWS_ENDPOINT_URL") ?? local) is not null;
        if (StatusTarget.RootOf(environment) is not null || (hasKey && hasEndpoint))
            return null;
        string chooser = Value("AWS_PROFILE") is null ? "AWS_DEFAULT_PROFILE" : "AWS_PROFILE";
        if (Value(chooser) is not { } awsName)
            return hasKey || hasEndpoint || OtherTargets.Any(one => Value(one) is not null) ? null : saved.Find("default");
        ConnectionProfile aws = AwsProfiles.Find(awsName, environment) ?? throw new StartupException(
            $"{chooser} is '{awsName}', but the AWS config and credentials files have no such profile; correct or unset it",
            ExitCode.Usage);

        // As in the AWS CLI, the other variables override the profile.
        return aws with
        {
            Endpoint = Value("AWS_ENDPOINT_URL_S3") ?? Value("AWS_ENDPOINT_URL") ?? aws.Endpoint ?? local,
            CaFile = Value("AWS_CA_BUNDLE") ?? aws.CaFile,
            Region = Value("AWS_DEFAULT_REGION") ?? Value("AWS_REGION") ?? aws.Region,
            KeyId = Value("AWS_ACCESS_KEY_ID") ?? aws.KeyId,
            Secret = hasKey ? Value("AWS_SECRET_ACCESS_KEY") : aws.Secret,
        };

        string? Value(string variable) => environment(variable) is { Length: > 0 } value ? value : null;
    }
}
