using Predastore.Host.Config;
using Predastore.Http.Minio.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary><c>MINIO_KMS_SECRET_KEY</c>. The store has a KMS key of that name, and an import decrypts with its secret.</summary>
internal static class MinioKmsVariable
{
    /// <exception cref="StartupException">It is invalid.</exception>
    public static MinioKms Read(ServerVariables variables, Func<string, string?> environment)
    {
        _ = variables.Find(MinioKms.Variable, $"{MinioKms.Variable}_FILE");

        // MinIO's image names this file, whether or not it exists.
        string? text = RootKey.Read(MinioKms.Variable, name =>
            environment(name) is "kms_master_key" && !File.Exists("/run/secrets/kms_master_key") ? null : environment(name));
        return text is null ? MinioKms.None : MinioKms.TryParse(text) ?? throw new StartupException(
            $"{MinioKms.Variable} is not a name, a colon and 32 bytes in Base64; use the value that MinIO had", ExitCode.Usage);
    }

    /// <summary>Null unless the drives are enough to decrypt what that key has protected in MinIO.</summary>
    public static string? WarningOf(ServerSettings settings) => settings switch
    {
        { Kms.Name: "" } or { MasterKeyFiles: [_, ..] } => null,
        { MinioDrives: [] } => $"{MinioKms.Variable} only names a KMS key. Objects are encrypted under the master key, which is "
            + "on the drives; to keep it elsewhere, add --encryption-key-file",
        _ => $"the store keeps {MinioKms.Variable} under its master key, which is on the same drives, so whoever has the drives "
            + "can decrypt MinIO's files too; to prevent that, add --encryption-key-file",
    };
}
