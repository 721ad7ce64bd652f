"""What the user can do, by subject. Subjects don't import each other, and dialogs are loaded only when needed."""
