using System.CommandLine;
using Predastore.Host.Terminal;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin encryption-key</c>: the keyring for SSE-KMS.</summary>
internal static class EncryptionKeyCommands
{
    public static Command Create(CommandContext context) => new("encryption-key", "The keys that clients can name for SSE-KMS.")
    {
        Make("list", "List the keys.", "ListEncryptionKeys", [], Table("Keys", ("Key", "KeyName"), ("Status", "Status"), ("Created", "Created"))).Create(context),
        Make("add", "Add a key. It cannot be removed, because nobody could read its objects any more.", "CreateEncryptionKey",
            [(Needed("--name", "The key."), "KeyName")], Done("The key is there.")).Create(context),
        Make("disable", "Refuse new objects under a key. Existing ones can still be read.", "SetEncryptionKeyStatus",
            [(Needed("--name", "The key."), "KeyName")], Done("The key is disabled."), ("Status", "Disabled")).Create(context),
        Make("enable", "Let a disabled key seal new objects again.", "SetEncryptionKeyStatus",
            [(Needed("--name", "The key."), "KeyName")], Done("The key is enabled."), ("Status", "Enabled")).Create(context),
    };
}
