using System.Text;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Stores the cursors of background jobs. The last one in the log wins.</summary>
internal static class JobCursorCommands
{
    private const int CursorNameCharsMax = 64, CursorBytesMax = 4096;

    public static CommandResult Set(MetadataWriter rows, SetJobCursor set)
    {
        byte[] cursor = Encoding.UTF8.GetBytes(set.Cursor);
        if (set.Name.Length is 0 or > CursorNameCharsMax || cursor.Length > CursorBytesMax)
        {
            return Refuse(
                ResultCode.ResultRefused,
                $"a cursor needs a name of 1 to {CursorNameCharsMax} characters, and has at most {CursorBytesMax} bytes");
        }

        if (cursor.Length == 0)
            rows.Delete(KeySchema.JobCursor(set.Name));
        else
            rows.PutRaw(KeySchema.JobCursor(set.Name), cursor);
        return Ok();
    }
}
