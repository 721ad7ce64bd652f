"""Create lab: one page with the choices at the left, and the lab that they give at the right."""
